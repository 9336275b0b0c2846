import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { idleCollectionService } from '../../src/services/idle-collection.ts'

async function startWatching() {
  const clock = new FakeClock()
  const seen = { cpuMs: 7_000, collections: 0 }
  const service = idleCollectionService(clock, silentLogger(), {
    cpuMs: () => seen.cpuMs,
    collect: async () => void seen.collections++,
  })
  await service.start(new AbortController().signal)
  return { clock, seen, service }
}

test('garbage is collected once, and not while the process is busy', async () => {
  const { clock, seen } = await startWatching()
  for (let second = 0; second < 20; second++) {
    seen.cpuMs += 300
    clock.advance(1_000)
  }
  expect(seen.collections).toBe(0)
  clock.advance(60_000)
  expect(seen.collections).toBe(1)
})

test('nothing is collected after a stop', async () => {
  const { clock, seen, service } = await startWatching()
  await service.stop()
  clock.advance(60_000)
  expect(seen.collections).toBe(0)
})

test('a collection that fails is logged', async () => {
  const clock = new FakeClock()
  const reasons = []
  const logger = { info: ({ reason }) => reasons.push(reason) }
  const collect = () => Promise.reject(new Error('no inspector'))
  await idleCollectionService(clock, logger, { cpuMs: () => 0, collect }).start()
  clock.advance(60_000)
  await expect.poll(() => reasons).toEqual(['no inspector'])
})
