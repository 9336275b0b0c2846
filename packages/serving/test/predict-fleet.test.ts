import { buildTopology, createMemoryBroker, createMemoryServer, listenToBroadcasts } from '@celeriac/broker'
import { encodeVersionReport, type VersionReport } from '@celeriac/contracts'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { ModelHealth } from '../src/gateway/model-health.ts'
import { PredictFleet } from '../src/predict-fleet.ts'

/** Each worker reports its entry of `reports`. With null it stays silent, as one of release 0.4.0 does. */
async function setup(reports: (Partial<VersionReport> | null)[]) {
  const [topology, clock] = [buildTopology(), new FakeClock()]
  const broker = createMemoryBroker({ server: createMemoryServer({ topology, clock: systemClock }) })
  await broker.start()
  onTestFinished(() => broker.stop())
  for (const index of reports.keys()) {
    const own = {
      worker: `w${index}`,
      id: `${index}`,
      is_serving: true,
      is_starting: false,
      state: 'loaded',
    } as const
    if (reports[index]?.is_serving !== false)
      await broker.consume({ queue: topology.executorQueue('predict'), prefetch: 1, onDelivery: () => {} })
    await listenToBroadcasts(
      broker,
      { exchange: topology.modelExchange, routingKey: '' },
      {
        queue: own.worker,
        onDelivery({ replyTo = '', correlationId = '' }) {
          if (reports[index])
            void broker.publish([
              encodeVersionReport({ replyTo, correlationId }, { ...own, ...reports[index] }),
            ])
        },
      },
    )
  }
  const fleet = new PredictFleet({ broker, topology, clock, logger: silentLogger() })
  /** Advances the clock by seconds until the version is warm. */
  const warm = async (onSecond = (_second: number) => {}) => {
    const warming = fleet.warm('file:///m/2')
    for (let seconds = 0; ; seconds++) {
      for (let turn = 0; turn < 20; turn++) {
        const problem = await Promise.race([warming, setImmediate()])
        if (problem !== undefined) return { seconds, problem: problem?.text ?? null, timers: clock.pending }
      }
      onSecond(seconds + 1)
      clock.advance(1_000)
    }
  }
  return { fleet, warm, clock }
}

const loading = { state: 'loading' } as const
const failed = { state: 'failed', error: 'no torch' } as const

test.for([
  ['no worker runs', [], 0, null],
  ['all have loaded it', [{}, {}], 0, null],
  ['one fails', [loading, failed], 0, 'cannot be loaded on w1: no torch'],
  ['one fails that takes no calls', [{ ...failed, is_serving: false }, {}], 0, null],
  ['one is of an earlier release', [{}, null], 2, expect.stringContaining('not confirmed by 1 of 2')],
  [
    'only one that takes no calls answers',
    [{ is_serving: false }, null],
    2,
    expect.stringContaining('1 of 1'),
  ],
  ['one never finishes', [{}, loading], 60, 'was still loading on w1 after 60 seconds'],
] as const)('the wait for a version ends when %s', async ([, reports, seconds, problem]) => {
  expect(await (await setup([...reports])).warm()).toEqual({ seconds, problem, timers: 0 })
})

test.for([
  ['has loaded it', {}, 20],
  ['has died', null, 26],
] as const)('the wait lasts until the slowest worker %s', async ([, last, seconds]) => {
  const reports: (Partial<VersionReport> | null)[] = [{}, loading]
  const { warm } = await setup(reports)
  expect(await warm((second) => void (second === 20 && (reports[1] = last)))).toMatchObject({
    seconds,
    problem: null,
  })
})

test('a load that kills every worker is no success', async () => {
  const reports: (Partial<VersionReport> | null)[] = [loading, loading]
  const { warm } = await setup(reports)
  expect((await warm(() => void reports.fill(null))).problem).toContain('stopped answering')
})

test('the platform is not ready while all of its workers are loading their first models', async () => {
  const reports: Partial<VersionReport>[] = [{ is_starting: true }, { is_starting: true, ...loading }]
  const { fleet, clock } = await setup(reports)
  const health = new ModelHealth({
    fleet,
    workers: { isServed: () => true },
    artifacts: { root: 'file:///a' },
  })
  expect(await health.isStarting()).toBe(true)
  expect(await health.isStarting('file:///m/2')).toBe(false)
  reports[0] = {}
  expect(await health.isStarting()).toBe(false)
  // The next probe asks no worker.
  reports[0] = { is_starting: true }
  expect(await health.isStarting()).toBe(false)
  clock.advance(40)
  expect(await health.isStarting()).toBe(true)
})
