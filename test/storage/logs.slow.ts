/** Operator logs in MinIO, with a real scheduler, workers that are killed, and the command line. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { artifactLayout, fileUrlOf, openStore, readLogPage } from '@celeriac/artifacts'
import type { LogPageView } from '@celeriac/contracts'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { OwnMinio } from '../support/own-minio.ts'
import { Platform } from '../support/platform.ts'
import { root } from '../support/processes.ts'

const artifactUrl = 's3://celeriac/logs'
const operatorId = '打印 1'
let minio: OwnMinio
let platform: Platform

beforeAll(async () => {
  minio = await OwnMinio.start()
  for (const [name, value] of Object.entries(minio.env)) vi.stubEnv(name, value)
  platform = await Platform.create('distributed')
  Object.assign(platform.env, minio.env, {
    CELERIAC_ARTIFACT_URL: artifactUrl,
    CELERIAC_AMQP_HEARTBEAT_S: '30',
  })
  await platform.start({ workers: 1 })
})
afterAll(async () => {
  await platform?.destroy()
  await minio?.stop()
  vi.unstubAllEnvs()
})

const numbered = (count: number, of = count): string[] =>
  Array.from({ length: count }, (_, index) => `line ${index + 1} of ${of}`)
const textsOf = ({ lines }: { readonly lines: readonly { readonly text: string }[] }): string[] =>
  lines.map(({ text }) => text)

/** Starts an operator that prints ten lines a second. */
async function startPrinting(lines: number) {
  const details = { algo_name: 'algo_local_test_sleep', params: { lines, seconds: lines / 10 } }
  const dag = { operator_list: [operatorId], operator_rels: {}, operator_details: { [operatorId]: details } }
  const { id } = await platform.api.submit(JSON.stringify({ dag }))
  const view = async () => (await platform.api.run(id)).operators[0]
  return {
    id,
    page: (query = '') =>
      platform.api.json<LogPageView>(
        'GET',
        `/api/v1/runs/${id}/operators/${encodeURIComponent(operatorId)}/logs?${query}`,
      ),
    printed: async () => ((await view()) as { progress?: { current: number } | null }).progress?.current ?? 0,
    ended: () => platform.api.waitFor(id, finalStates).then(view),
    async keys(): Promise<string[]> {
      const keys: string[] = []
      for await (const { key } of openStore(artifactUrl).listObjects(`runs/${id}`)) keys.push(key)
      return keys
    },
  }
}

test('an empty log differs from a missing one', async () => {
  const run = await startPrinting(0)
  await run.ended()
  expect(await run.page()).toEqual({ attempt: 1, lines: [], next_offset: 0, complete: true })
  await openStore(artifactUrl).deleteObjects(await run.keys())
  expect(await run.page()).toMatchObject({ complete: true, missing: true })
  expect((await platform.cli('logs', run.id, operatorId)).stderr).toContain('The log of attempt 1 is missing')
})

test('a follower gets every line once, and the segments are joined at the end', async () => {
  const run = await startPrinting(120)
  const { stdout } = await platform.cli('logs', '-f', run.id, operatorId)
  expect(stdout.trimEnd().split('\n')).toEqual(numbered(120))
  expect(await run.keys()).toEqual([`runs/${run.id}/${operatorId}/1.log.jsonl`])
  const tail = await run.page('before=end&limit=5')
  expect(textsOf(await run.page(`before=${tail.first_offset}&limit=5`))).toEqual(numbered(120).slice(-10, -5))
})

test('a store that dies in the middle costs neither a line nor the attempt', async () => {
  const run = await startPrinting(100)
  await expect.poll(async () => (await run.page()).lines).not.toEqual([])
  await minio.kill()
  await expect.poll(() => platform.workers[0]?.output).toContain('the log of an attempt could not be written')
  await expect(run.page()).rejects.toThrow(/503.*STORE_UNAVAILABLE/s)
  await minio.resume()
  expect(await run.ended()).toMatchObject({ state: 'succeeded', attempt: 1 })
  await expect
    .poll(async () => textsOf(await run.page()).filter((text) => text.startsWith('line')))
    .toEqual(numbered(100))
})

test('kill -9 loses only the last seconds, the next execution goes on, and copies of the log read the same', async () => {
  const run = await startPrinting(6_000)
  await expect.poll(run.printed).toBeGreaterThan(120)
  const printed = await run.printed()
  await platform.workers[0]?.stop('SIGKILL')
  const kept = await run.page()
  expect(textsOf(kept)).toEqual(numbered(kept.lines.length, 6_000))
  expect(printed - kept.lines.length).toBeLessThan(50)

  expect((await run.keys()).length).toBeGreaterThan(2)
  let from = artifactUrl
  for (const to of [fileUrlOf(join(platform.scratchDir, 'copy')), 's3://celeriac/copy']) {
    for (const key of await run.keys()) await openStore(to).upload(key, openStore(from).stream(key))
    const page = await readLogPage(artifactLayout(to).logUri({ runId: run.id, operatorId, attempt: 1 }), {
      offset: 0,
    })
    expect([textsOf(page), page.nextOffset]).toEqual([textsOf(kept), kept.next_offset])
    from = to
  }

  await platform.startWorker()
  await expect
    .poll(async () => textsOf(await run.page(`attempt=1&offset=${kept.next_offset}&limit=3`)))
    .toEqual(numbered(3, 6_000))
  expect((await run.page(`attempt=1&limit=${kept.lines.length}`)).lines).toEqual(kept.lines)
  await platform.api.json('POST', `/api/v1/runs/${run.id}/cancel`)
  await run.ended()
})

test('a stock Celery worker writes a log that can be followed', async () => {
  await Promise.all(platform.workers.map((worker) => worker.stop()))
  const queue = platform.topology.executorQueue('local')
  const worker = spawn(
    process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python'),
    ['-m', 'celery', '-A', 'celeriac.celery_app', 'worker', '-Q', queue, '-c', '1'],
    { env: { ...process.env, ...platform.env }, stdio: 'ignore' },
  )
  const exited = once(worker, 'exit')
  onTestFinished(async () => {
    worker.kill()
    await exited
  })
  const run = await startPrinting(120)
  await expect
    .poll(run.page)
    .toMatchObject({ complete: false, lines: expect.arrayContaining([expect.anything()]) })
  const { stdout } = await platform.cli('logs', '-f', run.id, operatorId)
  expect(stdout.trimEnd().split('\n')).toEqual(numbered(120))
  expect(await run.keys()).toHaveLength(1)
})
