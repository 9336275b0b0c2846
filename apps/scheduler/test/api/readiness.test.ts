import { AppError, type BrokerState, type Store } from '@celeriac/core'
import type { DiskState } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { Intake, StoreProbe } from '@celeriac/workflows'
import { expect, test } from 'vitest'
import { toStoreError } from '../../../../packages/store/src/store-error.ts'
import { readinessOf } from '../../src/api/health-routes.ts'

const ask = (
  ping: Store['ping'],
  state: BrokerState,
  {
    clock = new FakeClock(),
    disk = { isFull: false } as DiskState,
    ...others
  }: {
    readonly clock?: FakeClock
    readonly disk?: DiskState
    readonly artifactProbe?: { readonly check: () => Promise<string> }
    readonly predictions?: { readonly isServed: () => Promise<boolean> }
  } = {},
) => {
  const probe = new StoreProbe({ store: { ping }, clock })
  const intake = new Intake({
    broker: { state, onState: () => () => {} },
    probe,
    disk: { state: disk },
    clock,
  })
  return readinessOf({ probe, intake, ...others })
}

test('a scheduler with its database, its broker and space for artifacts is ready', async () => {
  const answer = await ask(() => Promise.resolve(), 'open')
  expect(answer).toEqual({ ready: true, checks: { database: 'ok', broker: 'ok', artifact_store: 'ok' } })
})

test('without the one or the other it is not, and says why', async () => {
  const down = (): Promise<void> =>
    Promise.reject(new AppError('STORE_UNAVAILABLE', 'the database cannot be reached'))
  const disk = { isFull: true, freeBytes: 5 * 1_048_576, minFreeBytes: 256 * 1_048_576 } as const
  expect(await ask(down, 'blocked', { disk })).toEqual({
    ready: false,
    checks: {
      database: 'the database cannot be reached',
      broker: 'blocked',
      artifact_store: 'the disk is full: 5 MiB are free, 256 MiB are needed',
    },
  })
})

test.each([
  [true, 'ok'],
  [false, 'takes no predictions'],
])('with a worker in its process it is ready when that is (%s)', async (isServed, worker) => {
  const predictions = { isServed: () => Promise.resolve(isServed) }
  const answer = await ask(() => Promise.resolve(), 'open', { predictions })
  expect(answer).toMatchObject({ ready: isServed, checks: { worker } })
})

test('an unreachable object store is reported, and the scheduler stays ready', async () => {
  const artifactProbe = { check: () => Promise.resolve('unreachable') }
  const answer = await ask(() => Promise.resolve(), 'open', { artifactProbe })
  expect(answer).toMatchObject({ ready: true, checks: { artifact_store: 'unreachable' } })
})

test('a database that does not answer is not waited for', async () => {
  const clock = new FakeClock()
  const answer = ask(() => new Promise(() => {}), 'open', { clock })
  clock.advance(1_000)
  expect(await answer).toMatchObject({
    ready: false,
    checks: { database: 'no answer within 1000 ms', broker: 'ok' },
  })
})

test('readiness is public, so it does not repeat the error of the database driver', async () => {
  const error = toStoreError(
    Object.assign(new Error('getaddrinfo ENOTFOUND db.internal'), { code: 'ENOTFOUND' }),
  )
  const answer = await ask(() => Promise.reject(error), 'open')
  expect(answer.ready).toBe(false)
  expect(JSON.stringify(answer)).not.toContain('db.internal')
})

test.each([
  ['open', false, true],
  ['open', true, false],
  ['blocked', false, false],
])(
  'without database and disk space, broker %s, cut off alone %s: ready for predictions is %s',
  async (state, isCutOffAlone, ready) => {
    const intake = { checks: () => ({ broker: state === 'open' ? 'ok' : state, disk: 'full' }) }
    const parts = { probe: { check: async () => 'no answer' }, intake, isCutOffAlone }
    expect(await readinessOf(parts, 'predictions')).toMatchObject({ ready })
  },
)
