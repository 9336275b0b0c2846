/**
 * Celery on Redis runs a task again once it outlasts `visibility_timeout`. Our worker's tasks must be exempt. They
 * outlast the worker's lease of 30 s too, so only its renewal can keep them.
 */
import { expect, onTestFinished, test } from 'vitest'
import { StockCelery } from './stock-celery.ts'
import { CeleriacWorker, startInterop } from './support/celeriac-worker.ts'

/** Python's sweep runs every second, instead of every 100. */
const transport = { visibility_timeout: 5, unacked_restore_interval: 1, unacked_restore_throttle: 1 }

test('with visibility_timeout=5, tasks of 45 s run once beside a Python worker, even if they block', async () => {
  const interop = await startInterop({ kind: 'redis', broker: 'redis', transport })
  onTestFinished(() => interop.close())
  const { python, env } = interop
  const blocking = await CeleriacWorker.start(['-Q', 'blocking'], env)
  onTestFinished(() => blocking.stop())
  const stock = await StockCelery.start(
    ['-c', '2', '-Q', 'python', '--without-mingle', '--without-gossip'],
    env,
  )
  onTestFinished(() => stock.stop())

  await python.run(`
calls = [
    send("long", "waits", 45, False),
    send("long", "blocks", 45, True, queue="blocking"),
    send("late", "python", 8, queue="python"),
]`)
  await expect.poll(() => interop.effects('blocks')).toHaveLength(1)
  // This worker would run either task if Python put it back.
  const idle = await CeleriacWorker.start(['-Q', 'celery,blocking'], env)
  onTestFinished(() => idle.stop())

  expect(await python.run('[get(call) for call in calls[:2]]')).toEqual(['done', 'done'])
  expect(await interop.effects('waits')).toEqual(['started'])
  expect(await interop.effects('blocks')).toEqual(['started'])
  // Python's own long task proves that the sweep was running.
  expect((await interop.effects('python')).length).toBeGreaterThan(1)
})
