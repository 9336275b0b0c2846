/**
 * The idle cost of held followers: `npm run bench followers [-- --hours 8760 --passes 500]`. One JSON line.
 *
 * Two beats take turns, each on a PostgreSQL database of its own. In one, an hourly follower holds `--hours` due times, and as
 * many events of an hourly source wait for a second source. It fails if that beat calls the store more often, or sleeps less.
 */
import type { Store } from '@celeriac/core'
import { cpus } from 'node:os'
import { parseArgs } from 'node:util'
import { BeatHarness, passUntilIdle } from '../../../packages/workflows/test/beat/beat-harness.ts'
import { median } from '../src/tasks/report.ts'

const { values } = parseArgs({
  options: { hours: { type: 'string', default: '8760' }, passes: { type: 'string', default: '500' } },
})
const [hours, passes] = [Number(values.hours), Number(values.passes)]
const hourly = { cron: '@hourly', timezone: 'UTC' }
const cpuMs = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1_000

async function fill(harness: BeatHarness, count: number): Promise<void> {
  const nextDueAt = await harness.ago(-3_600_000)
  for (const dag of ['orders', 'returns'])
    await harness.schedule({
      spec: hourly,
      nextDueAt,
      target: { kind: 'dag', dag: await harness.dag(dag), version: null },
    })
  const after = [{ dag: 'orders' }, { dag: 'returns' }]
  const covered = await harness.schedule({ spec: { ...hourly, after }, nextDueAt })
  const paired = await harness.schedule({ spec: { after }, nextDueAt: null })
  await harness.database.sql(
    `with hours as (select date_trunc('hour', now()) - n * interval '1 h' as at from generate_series(1, $3::int) n), held as (
      insert into schedule_firings (id, schedule_id, due_at, interval_start, cause, state, kind, created_at, is_open, is_held)
      select gen_random_uuid(), $1::uuid, at, at - interval '1 h', 'due', 'waiting', 'task', now(), false, true from hours
    )
    insert into schedule_events (id, schedule_id, source, facts, is_seen, created_at)
    select gen_random_uuid(), $2::uuid, 'dag:orders', jsonb_build_object('times', jsonb_build_object(
      'due_at', at, 'due_date', at::date, 'interval_start', at - interval '1 h', 'interval_end', at
    )), at < now() - interval '2 h', now() from hours`,
    [covered.id, paired.id, count],
  )
  await harness.database.sql(`select write_events(array[$1::uuid], 'coverage', '{}')`, [covered.id])
  await harness.database.sql('analyze')
}

async function prepare(harness: BeatHarness, count: number) {
  await fill(harness, count)
  const sums = { calls: 0, cpuMs: 0, sleepMs: 0, wallMs: [] as number[] }
  const store = new Proxy(harness.store, {
    get(target, name: keyof Store) {
      sums.calls += 1
      return target[name]
    },
  })
  const beat = await harness.beat({ store })
  const before = cpuMs()
  await passUntilIdle(beat)
  sums.calls = 0
  return { beat, sums, count, wakeCpuMs: cpuMs() - before }
}

const harnesses = [await BeatHarness.create(), await BeatHarness.create()] as const
try {
  const sides = [await prepare(harnesses[0], 0), await prepare(harnesses[1], hours)] as const
  for (let pass = 0; pass < passes; pass += 1)
    for (const { beat, sums } of sides) {
      const [cpu, wall] = [cpuMs(), performance.now()]
      sums.sleepMs += (await beat.passOnce()).nextInMs
      sums.cpuMs += cpuMs() - cpu
      sums.wallMs.push(performance.now() - wall)
    }
  const results = sides.map(({ count, sums, wakeCpuMs }) => ({
    held_hours: count,
    calls_per_pass: sums.calls / passes,
    sleep_ms: sums.sleepMs / passes,
    cpu_ms_per_pass: sums.cpuMs / passes,
    median_ms_per_pass: median(sums.wallMs),
    wake_cpu_ms: wakeCpuMs,
  }))
  const [left] = await harnesses[1].database.sql(
    'select (select count(*) from schedule_firings where is_held) as firings, (select count(*) from schedule_events) as events',
  )
  console.log(JSON.stringify({ cpu: cpus()[0]?.model, results, still_waiting: left }))
  if (sides[1].sums.calls > sides[0].sums.calls || sides[1].sums.sleepMs < sides[0].sums.sleepMs)
    process.exitCode = 1
} finally {
  for (const harness of harnesses) await harness.close()
}
