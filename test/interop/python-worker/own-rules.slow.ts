import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { python } from '../stock-celery.ts'
import { prefork } from './comparison.ts'
import { patiently, useProbes } from './probe-rig.ts'

test.each([
  ['broker', [], 'the broker memory is not supported'],
  ['option', [], 'tasks.charge.celeriac: Unrecognized key: "tag"'],
  ['import', [], 'see the ImportError above'],
  ['', ['-P', 'eventlet'], 'the pool celery.concurrency.eventlet.TaskPool is not supported'],
  ['', ['--python', 'no-such-python'], 'name it with --python'],
  ['', ['--import', './tasks.mjs'], '--import cannot be combined with -A'],
])('the start is refused with %s %j', async (fault, args, message) => {
  const worker = (await useProbes('redis')).launch(args, { PROBES_FAULT: fault })
  expect(await worker.closed).not.toBe(0)
  expect(worker.output).toContain(message)
})

test('a late call outlives the kill of a worker and of its Python parent, and a stop waits for it', async () => {
  const { app, folder, start } = await useProbes('redis')
  const waitForRun = async (): Promise<number> => {
    const file = join(folder, 'waiting')
    await vi.waitFor(() => expect(existsSync(file) && readFileSync(file, 'utf8')).toBeTruthy(), patiently)
    const parent = Number(readFileSync(file, 'utf8'))
    rmSync(file)
    return parent
  }
  const first = await start()
  const result = await app.sendTask('wait_for_file')
  await waitForRun()
  first.child.kill('SIGKILL')
  // Its output ends only when the Python processes have gone too.
  await first.closed

  const second = await start()
  process.kill(await waitForRun(), 'SIGKILL')
  expect(await second.closed).not.toBe(0)
  expect(second.output).toContain("the application's Python process has ended: signal SIGKILL")

  const third = await start()
  await waitForRun()
  third.child.kill('SIGTERM')
  await vi.waitFor(() => expect(third.output).toContain('worker is stopping'), patiently)
  writeFileSync(join(folder, 'go'), '')
  expect(await result.get({ timeout: 120 })).toBe('done')
  expect(await third.closed).toBe(0)
}, 400_000)

test('a stock worker can share a queue that this worker has declared', async () => {
  const { app, names, start, run } = await useProbes('rabbitmq')
  await start(['-n', 'ours@%h'])
  const stock = run(python, [...prefork, '-c', '1', '-l', 'INFO', '-n', 'stock@test'])
  await vi.waitFor(() => expect(stock.output).toContain('stock@test ready.'), patiently)
  const queue = `${names.prefix}urgent`
  const results = await Promise.all([1, 2, 3, 4].map(() => app.sendTask('shop.describe', [], {}, { queue })))
  const texts = String(await Promise.all(results.map((each) => each.get({ timeout: 120 }))))
  expect(texts).toContain('stock@test')
  expect(texts).toContain('ours@')
}, 300_000)

test('a late call whose retry cannot reach the broker returns to its queue, also with a key', async () => {
  const { app, start } = await useProbes('redis')
  await start()
  for (const task of ['retry_in_outage', 'retry_in_outage_once']) {
    const result = await app.sendTask(task)
    expect(await result.get({ timeout: 45 })).toBe(1)
  }
}, 300_000)
