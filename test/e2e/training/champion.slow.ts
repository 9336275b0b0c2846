/** The templates `promote` and `nightly`, with real processes and real data. */
import type { RunView } from '@celeriac/contracts'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
})
afterAll(() => platform?.destroy())

async function celeriac(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await inProcessCli(platform, ...words)
  expect(code, stderr).toBe(0)
  return stdout
}

async function init(template: string): Promise<string> {
  const made = JSON.parse(await celeriac('init', template, platform.dataDir, '--json'))
  return readFile(made.document, 'utf8')
}

async function submit(source: string): Promise<string> {
  const file = join(platform.dataDir, 'submitted.yaml')
  await writeFile(file, source)
  return JSON.parse(await celeriac('run', file, '--json')).id
}

async function succeeded(id: string) {
  const run = (await platform.api.waitFor(id, finalStates)) as unknown as RunView
  expect(run.state, JSON.stringify(run.operators.flatMap(({ error }) => error ?? []))).toBe('succeeded')
  return { ...run, of: Object.fromEntries(run.operators.map((operator) => [operator.id, operator])) }
}

const championIs = (version: number) => [{ reference: 'credit@champion', name: 'credit', version }]

test('a worse model is held, and the nightly scores follow it', async () => {
  const promote = await init('promote')
  const nightly = `cache: true\n${await init('nightly')}`

  const first = await succeeded(await submit(promote))
  const worse = await succeeded(
    await submit(promote.replace('{ target: next_month }', '{ target: next_month, features: [AGE] }')),
  )
  expect([first.held_versions, worse.held_versions]).toMatchObject([undefined, [{ version: 2 }]])

  const before = await succeeded(await submit(nightly))
  expect(before.models).toEqual(championIs(1))

  // This model scales its rows in another way, which must not reach the champion.
  const rival = promote
    .replace('logistic_regression', 'gbdt')
    .replace('algo_name: standardize', 'algo_name: scale')
  expect((await succeeded(await submit(rival))).held_versions).toBeUndefined()

  // Full names share the cache with plain ones, but the scores of the old champion are not reused.
  const inFullNames = nightly.replace('read_file\n', 'algo_local_read_file\n').replace('path:', 'uri:')
  const after = await succeeded(await submit(inFullNames))
  expect([after.of.clients.reuse?.kind, after.of.score.reuse?.kind]).toEqual(['hit', 'miss'])
  expect(await celeriac('status', after.id)).toMatch(/model credit@champion is credit v3[^]* score +predict /)

  await celeriac('rerun', before.id, '--from', 'champion', '--watch')
  const again = await succeeded(before.id)
  expect([again.of.champion.attempt, again.of.champion.metrics]).toEqual([2, { model_version: 1 }])
})
