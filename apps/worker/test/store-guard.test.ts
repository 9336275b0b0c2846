import { buildTopology } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { StoreGuard } from '../src/store-guard.ts'

async function setup(schedulers: number) {
  const clock = new FakeClock()
  const guard = new StoreGuard({
    broker: { depths: async ([queue]) => [{ queue: queue!, messages: 0, consumers: schedulers }] },
    topology: buildTopology(),
    clock,
    logger: silentLogger(),
    ownRoot: 'file:///no/such/store',
    onChange: () => {},
    onOutage: () => {},
  })
  await guard.holdIfUnsure()
  guard.start()
  return { guard, clock }
}

test('a new worker waits briefly for an announcement, and takes work beside schedulers that send none', async () => {
  const { guard, clock } = await setup(1)
  expect(guard.problem).toContain('waiting for a scheduler')
  clock.advance(3_000)
  expect(guard.problem).toBeUndefined()
})

test('the end of that wait does not release a worker that was announced another store', async () => {
  const { guard, clock } = await setup(1)
  await guard.commands.artifact_store({ root: 'file:///no/such/store', id: 'a' })
  clock.advance(3_000)
  expect(guard.problem).toContain('not mounted')
})

test('without a running scheduler the worker does not wait', async () => {
  expect((await setup(0)).guard.problem).toBeUndefined()
})
