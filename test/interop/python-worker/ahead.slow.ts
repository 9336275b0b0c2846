import { describe, expect, test } from 'vitest'
import { useAhead } from './ahead-rig.ts'

describe.each(['rabbitmq', 'redis'] as const)('a call that was sent ahead, on %s', (broker) => {
  test('can be revoked', async () => {
    const { app, start, provoke, expectEachOnce, letGo } = await useAhead(broker, 'early')
    await start('-c', '1')
    const next = String((await provoke('wait')) + 1)
    await app.control.revoke(next)
    await app.control.ping({ limit: 1, timeout: 60 })
    letGo()
    await expectEachOnce([next])
  }, 300_000)

  test('is not acknowledged, so it outlives a killed worker', async () => {
    const { app, start, provoke, expectEachOnce } = await useAhead(broker, 'early')
    const worker = await start('-c', '1')
    await provoke('wait')
    // The worker has then acknowledged the calls that have begun.
    await app.control.ping({ limit: 1, timeout: 60 })
    worker.child.kill('SIGKILL')
    await start('-c', '1')
    await expectEachOnce()
  }, 300_000)

  test('runs once through warm stops', async () => {
    const { start, provoke, sendBatch, expectEachOnce } = await useAhead(broker, 'late')
    const worker = await start('-c', '2')
    await provoke('pass')
    for (let batch = 0; batch < 10; batch++) await sendBatch('pass')
    worker.child.kill('SIGTERM')
    expect(await worker.closed).toBe(0)
    await start('-c', '2')
    await expectEachOnce()
  }, 300_000)

  test('does not keep a child beyond its number of calls', async () => {
    const { start, provoke, expectEachOnce, readRuns } = await useAhead(broker, 'late')
    await start('-c', '2', '--max-tasks-per-child', '90')
    await provoke('pass')
    await expectEachOnce()
    const pids = readRuns().map(([, pid]) => pid)
    expect(Math.max(...pids.map((pid) => pids.filter((each) => each === pid).length))).toBe(90)
  }, 300_000)
})
