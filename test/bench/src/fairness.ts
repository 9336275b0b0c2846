/**
 * Two pools with weights 1 : 3 on 8 slots, over RabbitMQ and PostgreSQL. The heavy pool wakes up when the light one has taken
 * every slot. Prints its share of the slot time, how soon it starts and how busy the slots are, without pools and with them.
 * The rates of operators that do nothing show what pools cost.
 *
 *   npm run bench fairness -- [--seconds 5] [--operator-ms 100] [--schedulers 2]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { sumOf } from '@celeriac/core'
import { planOf } from './engine-under-test.ts'
import { slots, startCluster, type Span } from './fairness/cluster.ts'

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '5' },
    'operator-ms': { type: 'string', default: '100' },
    schedulers: { type: 'string', default: '2' },
  },
})
const windowMs = 1_000 * Number(values.seconds)
const operatorMs = Number(values['operator-ms'])
/** Nothing is pre-empted, so shares count from when the runs are stored and what the light pool had sent has ended. */
const settleMs = 500 + 3 * operatorMs
const runsPerPool = 8
const rounded = (value: number): number => Number(value.toFixed(3))
const print = (line: object): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

const cluster = await startCluster()

/** Each pool has enough work for the whole window. What is left after it is worked off without delay. */
async function measureShares(hasPools: boolean): Promise<void> {
  const size = Math.ceil((slots * (settleMs + windowMs + 1_000)) / operatorMs / runsPerPool)
  const submit = (name: string): Promise<number> =>
    cluster.runAll({ ...planOf(size, () => [], name), ...(hasPools && { pool: name }) }, runsPerPool)
  const spans = cluster.record(operatorMs)
  const light = submit('light')
  while (spans.length < slots) await sleep(5)
  const wokeAt = performance.now()
  const heavy = submit('heavy')
  await sleep(settleMs)
  const from = performance.now()
  await sleep(windowMs)
  const to = performance.now()
  cluster.record(0)
  await Promise.all([light, heavy])
  const timeOf = (some: readonly Span[]): number =>
    sumOf(some, ({ start, end }) => Math.max(0, Math.min(end, to) - Math.max(start, from)))
  const ofHeavy = spans.filter(({ algoName }) => algoName === 'heavy')
  print({
    bench: 'fairness',
    pools: hasPools,
    schedulers: cluster.engines.length,
    operator_ms: operatorMs,
    heavy_share: rounded(timeOf(ofHeavy) / timeOf(spans)),
    heavy_starts_after_ms: ofHeavy[0] === undefined ? null : Math.round(ofHeavy[0].start - wokeAt),
    slots_busy: rounded(timeOf(spans) / (slots * (to - from))),
  })
}

async function measureRate(pools: readonly (string | undefined)[]): Promise<void> {
  const operators = 2_000
  const plan = planOf(operators / pools.length, () => [])
  const seconds = await Promise.all(pools.map((pool) => cluster.runAll({ ...plan, pool }, 1)))
  print({
    bench: 'no-op operators',
    busy_pools: pools.filter(Boolean).length,
    per_second: Math.round(operators / Math.max(...seconds)),
  })
}

try {
  await measureShares(false)
  await measureRate([undefined])
  cluster.definePools()
  await measureShares(true)
  await measureRate(['light'])
  await measureRate(['light', 'heavy'])
  await cluster.growTo(Number(values.schedulers))
  if (cluster.engines.length > 1) await measureShares(true)
} finally {
  await cluster.close()
}
