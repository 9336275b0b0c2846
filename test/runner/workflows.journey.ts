import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { load } from 'js-yaml'
import { expect, onTestFinished, test } from 'vitest'
import { createFolder } from '../../apps/cli/test/project/project-folders.ts'
import { shards } from '../../scripts/test/selection.mjs'
import { inProcessCommand } from '../support/in-process-cli.ts'
import { ensureCondaPrograms } from '../support/own-service.ts'
import { root } from '../support/processes.ts'

const folder = join(root, '.github', 'workflows')

test.each(readdirSync(folder))('actionlint accepts %s', async (name) => {
  const actionlint = join(await ensureCondaPrograms('actionlint'), 'actionlint')
  const result = spawnSync(actionlint, [join(folder, name)], { cwd: root, encoding: 'utf8' })
  expect(result).toMatchObject({ status: 0, stdout: '' })
})

test('actionlint accepts the workflow of a new project', async () => {
  const cwd = createFolder()
  await inProcessCommand(['init', 'project', cwd], {})
  execFileSync('git', ['init', '-q'], { cwd })
  const actionlint = join(await ensureCondaPrograms('actionlint'), 'actionlint')
  expect(spawnSync(actionlint, { cwd, encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' })
})

test('the nightly workflow finds every shard', () => {
  const scratch = mkdtempSync(join(tmpdir(), 'celeriac-workflow-'))
  onTestFinished(() => rmSync(scratch, { recursive: true }))
  const { jobs } = load(readFileSync(join(folder, 'nightly.yml'), 'utf8'))
  const env = { ...process.env, GITHUB_OUTPUT: join(scratch, 'output') }
  execFileSync('bash', ['-ec', jobs['list-shards'].steps.at(-1).run], { cwd: root, env })
  expect(readFileSync(env.GITHUB_OUTPUT, 'utf8')).toBe(`shards=${JSON.stringify(Object.keys(shards))}\n`)
})
