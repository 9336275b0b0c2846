/**
 * Compares this checkout's speed with that of another built one:
 * `npm run bench compare -- --checkout PATH`. It prints one JSON line per figure.
 *
 *   --only wide,…   of wide, chain, large_dag, tasks, on_redis, steps, rpc, redis, predict
 *   --starts 4      how often the processes of each subject are started anew
 *
 * Both sides stay up and take short turns, so a machine whose speed drifts slows
 * both alike. `speed` is the other's time over ours, as a geometric mean of all
 * pairs of turns: above 1 this checkout is faster. `low` and `high` lie two
 * standard errors from it.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { subjects, type Times } from './compare/subjects.ts'
import { namesIn } from './names-in.ts'
import { averageRatios, median, rounded } from './tasks/report.ts'

interface Side {
  answer(): Promise<Times>
  turn(): Promise<Times>
  stop(): Promise<void>
}

interface Pair {
  readonly ours: Times
  readonly other: Times
}

const known = Object.keys(subjects)
const { values } = parseArgs({
  options: {
    checkout: { type: 'string' },
    only: { type: 'string', default: known.join(',') },
    starts: { type: 'string', default: '4' },
  },
})
if (values.checkout === undefined || !existsSync(join(values.checkout, 'test/bench/dist'))) {
  console.error('--checkout takes the folder of a checkout in which `npm run build` has run')
  process.exit(2)
}
const otherCheckout = resolve(values.checkout)

function startSide(name: string, checkout: string, amqpUrl: string | undefined): Side {
  const env = { ...process.env, TEST_AMQP_URL: amqpUrl, PYTHONPATH: join(checkout, 'packages/operators/src') }
  const child = fork(join(import.meta.dirname, 'compare/side.js'), [name, checkout], { env })
  const exited = once(child, 'exit').then(() => [])
  const answer = async (): Promise<Times> => {
    const [times] = (await Promise.race([once(child, 'message'), exited])) as Times[]
    if (times === undefined) throw new Error(`${name} has failed in ${checkout}`)
    return times
  }
  return {
    answer,
    turn() {
      child.send('turn')
      return answer()
    },
    async stop() {
      if (child.connected) child.disconnect()
      await exited
    },
  }
}

async function takeTurns(name: string, start: number): Promise<readonly Pair[]> {
  const ours = startSide(name, resolve(import.meta.dirname, '../../..'), process.env['TEST_AMQP_URL'])
  const other = startSide(name, otherCheckout, process.env['BENCH_OTHER_AMQP_URL'])
  try {
    await Promise.all([ours.answer(), other.answer()])
    const pairs: Pair[] = []
    // The order alternates, because the second of a pair meets what the first has left to broker and database.
    while (pairs.length < (subjects[name]?.turns ?? 0))
      pairs.push(
        (start + pairs.length) % 2 === 0
          ? { ours: await ours.turn(), other: await other.turn() }
          : { other: await other.turn(), ours: await ours.turn() },
      )
    return pairs
  } finally {
    await Promise.all([ours.stop(), other.stop()])
  }
}

function summaryOf(pairs: readonly Pair[], figure: string): object {
  const times = pairs.map(({ ours, other }) => ({ ours: ours[figure] ?? NaN, other: other[figure] ?? NaN }))
  const { mean: speed, low, high } = averageRatios(times.map(({ ours, other }) => other / ours))
  return {
    pairs: pairs.length,
    ours_ms: rounded(median(times.map(({ ours }) => ours))),
    other_ms: rounded(median(times.map(({ other }) => other))),
    speed,
    low,
    high,
  }
}

for (const name of namesIn(values.only, known, '--only')) {
  const pairs: Pair[] = []
  for (let start = 1; start <= Number(values.starts); start++) {
    console.error(`${name}: start ${start} of ${values.starts}`)
    pairs.push(...(await takeTurns(name, start)))
  }
  for (const figure of Object.keys(pairs[0]?.ours ?? {}))
    console.log(JSON.stringify({ bench: `compare/${name}`, figure, ...summaryOf(pairs, figure) }))
}
