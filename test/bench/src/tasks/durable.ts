/** Durable tasks on RabbitMQ and PostgreSQL: steps beside DBOS in the same database, replays, and sleeping calls. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { z } from 'zod'
import { withCpuTime } from '../predict/cpu-time.ts'
import { withDurableRig, type DurableRig, type DurableServers } from './durable-rig.ts'
import { installDbos } from './install-dbos.ts'
import type { Mark } from './marks.ts'
import { PeerProcess } from './peer-process.ts'
import { median, rounded, type Bar } from './report.ts'
import { publishInBatches } from './throughput.ts'

export interface DurableOptions extends DurableServers {
  readonly rounds: number
  readonly sleepers: number
  readonly print: (name: string, fields: object) => void
}

const shapes = [
  { name: 'steps_in_a_row', calls: 1, steps: 900, target: 0.9 },
  { name: 'steps_at_once', calls: 100, steps: 10, target: 2 },
]
const warmUpTurns = 5
const turnsPerRound = 3
const journalLengths = [0, 100, 300, 900]
const idleMs = 10_000

async function timeCalls(rig: DurableRig, calls: number, steps: number): Promise<number> {
  const startedAt = performance.now()
  const results = await rig.application.applyMany(
    Array.from({ length: calls }, () => rig.steps.si(steps, null)),
  )
  const values = await Promise.all(results.map((result) => result.get()))
  if (values.some((value) => value !== steps)) throw new Error('a durable call returned a wrong value')
  return performance.now() - startedAt
}

async function compareSteps(rig: DurableRig, { rounds, print }: DurableOptions): Promise<Bar[]> {
  const program = join(import.meta.dirname, 'dbos-peer.js')
  const dbos = new PeerProcess('dbos', [process.execPath, program, installDbos(), rig.url])
  const bars: Bar[] = []
  try {
    for (const { name, calls, steps, target } of shapes) {
      const turns: { ours: number; theirs: number }[] = []
      for (let turn = -warmUpTurns; turn < rounds * turnsPerRound; turn++) {
        const theirs = await dbos.ask({ calls, steps }, z.number())
        const ours = await timeCalls(rig, calls, steps)
        if (turn >= 0) turns.push({ ours, theirs })
      }
      const rateOf = (side: 'ours' | 'theirs'): number =>
        Math.round((calls * steps * 1_000) / median(turns.map((turn) => turn[side])))
      const ratio = median(turns.map(({ ours, theirs }) => theirs / ours))
      const rates = { steps_per_s: rateOf('ours'), dbos_steps_per_s: rateOf('theirs') }
      print(name, { calls, steps, ...rates, ratio_to_dbos: rounded(ratio), syncs_commits: rig.syncsCommits })
      bars.push({ text: `${name.replaceAll('_', ' ')} >= ${target} x DBOS`, ratio, isHeld: ratio >= target })
    }
  } finally {
    await dbos.stop()
  }
  return bars
}

async function untilWaiting({ application }: DurableRig, calls: number): Promise<void> {
  const count = async (): Promise<number> =>
    Number(/^celeriac_task_queue_sleeping\S* (\S+)$/m.exec(await application.metrics())?.[1] ?? 0)
  while ((await count()) < calls) await delay(1_000)
}

async function readClocks({ mark, nextMark }: DurableRig): Promise<Mark> {
  await mark.delay()
  return nextMark()
}

/** The time from the event to the result includes waking the call, so the worker's CPU time is the better measure of growth. */
async function replayOnce(rig: DurableRig, length: number): Promise<{ ms: number; cpuMs: number }> {
  const event = randomUUID()
  const result = await rig.steps.delay(length, event)
  await rig.nextMark()
  // The call needs a moment to leave the worker.
  await delay(500)
  const before = await readClocks(rig)
  await rig.application.emit(event, true)
  await result.get()
  const ms = Date.now() - before.atMs
  return { ms, cpuMs: ((await readClocks(rig)).cpuUs - before.cpuUs) / 1_000 }
}

async function measureReplays(rig: DurableRig, { rounds, print }: DurableOptions): Promise<Bar> {
  const costs: number[] = []
  await replayOnce(rig, Math.max(...journalLengths))
  for (const steps of journalLengths) {
    const turns = []
    for (let turn = 0; turn < rounds * turnsPerRound; turn++) turns.push(await replayOnce(rig, steps))
    const cpuMs = median(turns.map((turn) => turn.cpuMs))
    costs.push(cpuMs)
    print('replay', {
      steps,
      event_to_result_ms: median(turns.map(({ ms }) => ms)),
      worker_cpu_ms: rounded(cpuMs),
    })
  }
  const ratio = (costs.at(-1) ?? NaN) / (costs.at(-2) ?? NaN)
  return { text: 'three times the journal: CPU of a replay <= 3 x', ratio, isHeld: ratio <= 3 }
}

/** Gives milliseconds of CPU per second. A first pause lets the garbage collector finish, and unused connections close. */
async function measureIdle(rig: DurableRig): Promise<{ worker: number; postgres: number }> {
  await delay(1.5 * idleMs)
  const backends = Object.fromEntries((await rig.listBackends()).map((pid) => [pid, pid]))
  const { cpuUs } = await withCpuTime({ ...backends, worker: rig.worker.child.pid ?? 0 }, () => delay(idleMs))
  const { worker = NaN, ...others } = cpuUs
  const postgres = Object.values(others).reduce((sum, us) => sum + Math.max(0, us), 0)
  return { worker: worker / idleMs, postgres: postgres / idleMs }
}

async function measureSleepers(rig: DurableRig, { sleepers, print }: DurableOptions): Promise<Bar[]> {
  const none = await measureIdle(rig)
  const startedAt = performance.now()
  await publishInBatches(sleepers, (length) =>
    rig.application.applyMany(Array.from({ length }, () => rig.sleep.si())),
  )
  await untilWaiting(rig, sleepers)
  const seconds = (performance.now() - startedAt) / 1_000
  const many = await measureIdle(rig)
  const { peakRssMb } = await readClocks(rig)
  print('sleeping', {
    calls: sleepers,
    suspended_per_s: Math.round(sleepers / seconds),
    peak_rss_mb: rounded(peakRssMb),
    idle_cpu_ms_per_s: many,
    idle_cpu_ms_per_s_without: none,
  })
  const added = many.worker + many.postgres - none.worker - none.postgres
  return [
    { text: 'worker < 300 MB with sleeping calls', ratio: peakRssMb, isHeld: peakRssMb < 300 },
    { text: 'sleeping calls add <= 5 ms of CPU per second', ratio: added, isHeld: added <= 5 },
  ]
}

export const measureSteps = (options: DurableOptions): Promise<Bar[]> =>
  withDurableRig(options, async (rig) => [
    ...(await compareSteps(rig, options)),
    await measureReplays(rig, options),
  ])

export const measureSleeping = (options: DurableOptions): Promise<Bar[]> =>
  withDurableRig(options, (rig) => measureSleepers(rig, options))
