import { createClient } from '@celeriac/client'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import { edgesOf, newestOf } from '../../../support/editor.ts'
import { root } from '../../../support/processes.ts'
import { followTutorial } from '../../../support/tutorial/follow-tutorial.ts'
import { openConsole, type Scene } from './scene.ts'

/** The platform must be empty. */
export async function checkTutorial(scene: Scene): Promise<void> {
  const { platform } = scene
  const { api, scratchDir: folder } = platform
  const access = { server: api.url, token: api.token }
  const console = await openConsole(scene)
  const pictures: string[] = []
  const met = await followTutorial(console.page, {
    ...access,
    folder,
    async look(picture) {
      expect.soft(await console.findings()).toEqual([])
      if (picture !== undefined) pictures.push(picture)
    },
  })

  // The tutorial writes every control in italics.
  const text = await readFile(join(root, 'docs/getting-started/console.md'), 'utf8')
  const labels = text.replaceAll(/\s+/g, ' ').match(/(?<=\b_)[^_]+(?=_\b)/g) ?? []
  expect(labels).toContain('Run draft')
  expect.soft(labels.filter((label) => !met.has(label))).toEqual([])
  expect.soft(text.match(/(?<=images\/console-)[\w-]+/g)).toEqual(pictures)

  expect(edgesOf(await newestOf(api, 'credit-risk'))).toEqual(
    expect.arrayContaining(['model_hist_gbdt 0 → model_deploy 0', 'model_eval 0 → model_deploy 1']),
  )
  expect((await api.request('GET', '/api/v1/models/risk')).status).toBe(200)

  // The workbook has all held-out clients, the riskiest first.
  const upload = await platform.cli('datasets', 'add', join(folder, 'predictions.xlsx'), '--id', '99')
  expect(upload).toMatchObject({ code: 0 })
  const { columns, rows } = await createClient(access).previewDataset(99, { rows: 1_000 })
  const risks = rows.map((row) =>
    Number(row[columns.findIndex(({ name }) => name === 'predict_probability')]),
  )
  expect(risks).toHaveLength(600)
  expect(risks[0]).toBeGreaterThan(0.5)
  expect(risks).toEqual(risks.toSorted((a, b) => b - a))
}
