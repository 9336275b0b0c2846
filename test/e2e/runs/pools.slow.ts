import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

const document = `{name: nap, pool: other, dag: {operator_list: [only], operator_details:
  {only: {algo_name: algo_local_test_sleep, params: {seconds: 0}}}}}`

test('a run waits in a paused pool, says so everywhere, and goes on when the limit is lifted', async () => {
  const platform = await Platform.create('embedded')
  onTestFinished(() => platform.destroy())
  await platform.start({ concurrency: 1 })
  const cli = (...args: string[]) => inProcessCli(platform, ...args)
  const json = async (...args: string[]) => JSON.parse((await cli(...args, '--json')).stdout)
  const file = join(platform.dataDir, 'nap.yaml')
  await writeFile(file, document)

  expect((await cli('pools', 'list')).stdout).toContain('pools are not in use yet')
  expect((await cli('pools', 'import', file)).stderr).toContain('line 1: this is not well-formed XML')
  expect((await cli('run', file, '--pool', 'night')).stderr).toContain('NOT_FOUND_POOL')
  expect((await cli('pools', 'set', 'night', '--max-running', '')).stderr).toContain('a number')
  await cli('pools', 'set', 'night', '--weight', '3', '--max-running', '0')
  const { id } = await json('run', file, '--pool', 'night', '--priority', '-60')
  const second = await json('dags', 'run', 'nap', '--pool', 'night')
  expect(await json('status', id)).toMatchObject({ pool: 'night', priority: -60 })

  await expect
    .poll(async () => (await cli('pools', 'list')).stdout, { timeout: 60_000 })
    .toMatch(/night +fifo +3 +0 +0 +0 +0 +2/)
  expect((await cli('explain', id, 'only')).stdout).toContain('its pool night is paused')
  const headers = { authorization: `Bearer ${platform.api.token}` }
  const metrics = await (await fetch(`${platform.api.url}/metrics`, { headers })).text()
  expect(metrics).toContain('celeriac_pool_operators{pool="night",executor="local",state="waiting"} 2')

  expect(await json('pools', 'set', 'night', '--max-running', 'none')).toMatchObject({
    weight: 3,
    max_running: null,
  })
  for (const run of [id, second.id])
    expect((await platform.api.waitFor(run, finalStates)).state).toBe('succeeded')
})
