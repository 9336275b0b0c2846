/** Tasks with `concurrency: { key, max: 1 }` on Redis: one key with a long line, and many keys beside BullMQ without limits. */
import { setTimeout as delay } from 'node:timers/promises'
import { withLimitedRig, type LimitedOptions, type LimitedRig } from './limited-rig.ts'
import { measureOnRedis } from './on-redis.ts'
import { median, rounded, type Bar } from './report.ts'
import { publishInBatches } from './throughput.ts'

export interface LimitsOptions extends LimitedOptions {
  readonly rounds: number
  /** Calls over many keys. */
  readonly tasks: number
  /** Calls of the hot key. It is also measured with a tenth of them. */
  readonly hotCalls: number
  readonly say: (text: string) => void
}

type Figures = Readonly<Record<string, number>>

const keys = 1_000
const coldCalls = 20
/** The line is left alone for this long, so that calls which come back to look for their turn are counted. */
const restMs = 3_000

/** The first call of the hot key holds it, so all others must wait. The queue is full before the worker starts. */
async function measureHotKey(rig: LimitedRig, calls: number): Promise<Figures> {
  const { application, keyed, mark, release } = rig
  const publish = (key: string, count: number): Promise<void> =>
    publishInBatches(count, (size) =>
      application.applyMany(Array.from({ length: size }, () => keyed.si(key, 'noop'))),
    )
  const [warmUp, released] = [Math.min(calls, 5_000), Math.min(calls - 1, 1_000)]
  await keyed.delay('warm', 'hold')
  await publish('warm', warmUp)
  await mark.delay()
  await keyed.delay('hot', 'hold')
  await publish('hot', released)
  await keyed.delay('hot', 'mark')
  await publish('hot', calls - released - 1)
  await mark.delay()

  const before = await rig.countInRedis()
  const nextMark = rig.startWorker()
  const first = await nextMark()
  const warm = await rig.countInRedis()
  const last = await nextMark()
  const filed = await rig.countInRedis()
  await delay(restMs)
  const [rested, waits] = [await rig.countInRedis(), await rig.countWaits()]

  const coldMs: number[] = []
  for (let index = 0; index < coldCalls; index++) {
    const calledAt = Date.now()
    await keyed.delay(`cold-${index}`, 'mark')
    coldMs.push((await nextMark()).atMs - calledAt)
  }
  await release.delay('hot')
  const [opened, reached] = [await nextMark(), await nextMark()]
  // A worker waits for its running calls when it stops.
  await release.delay('warm')
  await nextMark()
  return {
    // The two holders are set aside too if they arrive before a slot is ready.
    moves_per_call: waits / (warmUp + calls + 2),
    list_pushes_per_call: (rested.pushes - before.pushes) / (warmUp + calls),
    redis_commands_per_call: (filed.commands - warm.commands) / calls,
    redis_commands_per_s_at_rest: ((rested.commands - filed.commands) * 1_000) / restMs,
    set_aside_us: ((last.atMs - first.atMs) * 1_000) / calls,
    worker_cpu_us: (last.cpuUs - first.cpuUs) / calls,
    redis_cpu_us: (filed.cpuUs - warm.cpuUs) / calls,
    release_us: ((reached.atMs - opened.atMs) * 1_000) / (released + 1),
    cold_first_ms: coldMs[0] ?? NaN,
    cold_p50_ms: median(coldMs),
    cold_max_ms: Math.max(...coldMs),
    peak_rss_mb: reached.peakRssMb,
  }
}

/** `bunch` calls in a row have the same key. With 1, calls hardly meet. With more, most of them wait in a line. */
async function measureManyKeys(rig: LimitedRig, tasks: number, bunch: number): Promise<Figures> {
  const warmUp = Math.ceil(tasks / 5)
  const marks = [warmUp, warmUp + tasks]
  let index = 0
  const nextCall = () => rig.counted.si(`key-${Math.floor(index++ / bunch) % keys}`, marks)
  await publishInBatches(warmUp + tasks, (length) =>
    rig.application.applyMany(Array.from({ length }, nextCall)),
  )
  const nextMark = rig.startWorker()
  const [first, last] = [await nextMark(), await nextMark()]
  return {
    tasks_per_s: (tasks * 1_000) / (last.atMs - first.atMs),
    worker_cpu_us: (last.cpuUs - first.cpuUs) / tasks,
    moves_per_call: (await rig.countWaits()) / (warmUp + tasks),
    peak_rss_mb: last.peakRssMb,
  }
}

async function measureRound(options: LimitsOptions): Promise<Readonly<Record<string, Figures>>> {
  const { tasks, hotCalls } = options
  const hotKey = async (calls: number): Promise<Figures> => ({
    calls,
    ...(await withLimitedRig(options, (rig) => measureHotKey(rig, calls))),
  })
  const [short, long] = [await hotKey(Math.ceil(hotCalls / 10)), await hotKey(hotCalls)]
  const growthOf = (name: string): number => (long[name] ?? NaN) / (short[name] ?? NaN)
  const costs = ['set_aside_us', 'worker_cpu_us', 'redis_cpu_us', 'release_us']
  const { drain } = await measureOnRedis('bullmq', options)
  const manyKeys = async (bunch: number): Promise<Figures> => {
    const found = await withLimitedRig(options, (rig) => measureManyKeys(rig, tasks, bunch))
    return { ...found, bullmq_tasks_per_s: drain, ratio_to_bullmq: (found['tasks_per_s'] ?? NaN) / drain }
  }
  return {
    hot_key_short: short,
    hot_key: long,
    hot_key_growth: Object.fromEntries(costs.map((name) => [name, growthOf(name)])),
    many_keys: await manyKeys(1),
    many_keys_bunched: await manyKeys(Math.ceil(tasks / keys)),
  }
}

const bars: readonly (readonly [string, string, string, (value: number) => boolean])[] = [
  [
    'each call of a hot key is set aside once',
    'hot_key',
    'moves_per_call',
    (moves) => moves > 0.99 && moves <= 1,
  ],
  ['no call of a hot key returns to its queue', 'hot_key', 'list_pushes_per_call', (pushes) => pushes < 0.01],
  ['a cold key then starts within 100 ms', 'hot_key', 'cold_max_ms', (ms) => ms <= 100],
  [
    'ten times the calls: time to set one aside <= 1.25 x',
    'hot_key_growth',
    'set_aside_us',
    (x) => x <= 1.25,
  ],
  ['ten times the calls: time to release one <= 1.25 x', 'hot_key_growth', 'release_us', (x) => x <= 1.25],
  ['1,000 keys >= 0.9 x BullMQ without limits', 'many_keys', 'ratio_to_bullmq', (ratio) => ratio >= 0.9],
  ['1,000 keys in bunches >= 0.5 x BullMQ', 'many_keys_bunched', 'ratio_to_bullmq', (ratio) => ratio >= 0.5],
  ['worker < 300 MB with a hot key', 'hot_key', 'peak_rss_mb', (mb) => mb < 300],
  ['worker < 300 MB with 1,000 keys', 'many_keys', 'peak_rss_mb', (mb) => mb < 300],
  ['worker < 300 MB with 1,000 keys in bunches', 'many_keys_bunched', 'peak_rss_mb', (mb) => mb < 300],
]

/** Gives the medians of the rounds for each line of output, and the bars. */
export async function measureLimits(
  options: LimitsOptions,
): Promise<{ readonly lines: ReadonlyMap<string, Figures>; readonly judged: readonly Bar[] }> {
  const rounds: Readonly<Record<string, Figures>>[] = []
  for (let index = 1; index <= options.rounds; index++) {
    rounds.push(await measureRound(options))
    options.say(`round ${index} of the limits`)
  }
  const medianOf = (line: string, name: string): number =>
    median(rounds.map((round) => round[line]?.[name] ?? NaN))
  const summarize = (line: string, figures: Figures): Figures =>
    Object.fromEntries(Object.keys(figures).map((name) => [name, rounded(medianOf(line, name))]))
  return {
    lines: new Map(
      Object.entries(rounds[0] ?? {}).map(([line, figures]) => [line, summarize(line, figures)]),
    ),
    judged: bars.map(([text, line, name, holds]) => {
      const ratio = medianOf(line, name)
      return { text, ratio, isHeld: holds(ratio) }
    }),
  }
}
