import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { load } from 'js-yaml'
import { expect, onTestFinished, test } from 'vitest'
import { shards } from '../../scripts/test/selection.mjs'
import { ensureCondaPrograms } from '../support/own-service.ts'
import { root } from '../support/processes.ts'

const folder = join(root, '.github', 'workflows')

test.each(readdirSync(folder))('actionlint accepts %s', async (name) => {
  const actionlint = join(await ensureCondaPrograms('actionlint'), 'actionlint')
  const result = spawnSync(actionlint, [join(folder, name)], { cwd: root, encoding: 'utf8' })
  expect(result).toMatchObject({ status: 0, stdout: '' })
})

test('the nightly workflow finds every shard', () => {
  const scratch = mkdtempSync(join(tmpdir(), 'celeriac-workflow-'))
  onTestFinished(() => rmSync(scratch, { recursive: true }))
  const { jobs } = load(readFileSync(join(folder, 'nightly.yml'), 'utf8'))
  const env = { ...process.env, GITHUB_OUTPUT: join(scratch, 'output') }
  execFileSync('bash', ['-ec', jobs['list-shards'].steps.at(-1).run], { cwd: root, env })
  expect(readFileSync(env.GITHUB_OUTPUT, 'utf8')).toBe(`shards=${JSON.stringify(Object.keys(shards))}\n`)
})
