import { grantSlots, accrueSurpluses, poolDefaults, reserveFor, measureUsage } from '../src/index.ts'
import type { Demand, Surpluses, ResourceClass, Pool } from '../src/index.ts'

export interface ModelRun {
  readonly pool: string
  readonly team?: string
  readonly operators: number
  readonly kind?: ResourceClass
  readonly at?: number
  readonly priority?: number
  /** The durations of its operators, taken in turn. */
  readonly durations?: readonly number[]
}

export interface Execution {
  readonly run: number
  readonly pool: string
  readonly sentAt: number
  readonly start: number
  readonly end: number
}

export const aPool = (name: string, settings: Partial<Pool> = {}): Pool => ({
  ...poolDefaults(name),
  ...settings,
})

export const runningAt = (executions: readonly Execution[], time: number, pool?: string): number =>
  executions.filter((one) => one.start <= time && time < one.end && (pool ?? one.pool) === one.pool).length

/** Plays runs through the policy, one queue and some slots. Returns the executions in the order in which they were sent. */
export function play(
  slots: number,
  pools: readonly Pool[],
  runs: readonly ModelRun[],
  until = Infinity,
): Execution[] {
  const poolOf = (name: string): Pool => pools.find((pool) => pool.name === name) ?? aPool(name)
  const all: Execution[] = []
  const freeAt = Array.from({ length: slots }, () => 0)
  const left = runs.map(({ operators }) => operators)
  let inFlight: Execution[] = []
  let surpluses: Surpluses = new Map()
  let now = 0
  // Each run is a demand of its own, as if each had a scheduler to itself.
  const demandOf = ({ pool, team, kind, at = 0, priority = 0 }: ModelRun, index: number): Demand[] => {
    const own = inFlight.filter(({ run }) => run === index)
    const counts = { running: own.length, blocked: 0, waiting: at <= now ? left[index]! : 0 }
    const claims = [{ runId: String(index), rank: at - priority, ...counts }]
    const demand = {
      executor: 'local',
      pool,
      team,
      kind: kind ?? null,
      started: runningAt(own, now),
      claims,
      ...counts,
    }
    return counts.running + counts.waiting === 0 ? [] : [demand]
  }
  const usage = () => measureUsage(runs.flatMap(demandOf), poolOf, () => slots)
  while (now < until) {
    for (const grant of grantSlots(usage(), surpluses, () => reserveFor(slots), Infinity)) {
      const run = Number(grant.run.runId)
      const { pool, durations = [100] } = runs[run]!
      const slot = freeAt.indexOf(Math.min(...freeAt))
      const start = Math.max(now, freeAt[slot]!)
      const execution = {
        run,
        pool,
        sentAt: now,
        start,
        end: start + durations[left[run]!-- % durations.length]!,
      }
      freeAt[slot] = execution.end
      inFlight.push(execution)
      all.push(execution)
    }
    const next = Math.min(
      ...inFlight.map(({ end }) => end),
      ...runs.map(({ at = 0 }) => (at > now ? at : Infinity)),
    )
    surpluses = accrueSurpluses(surpluses, usage(), next - now)
    inFlight = inFlight.filter(({ end }) => end > next)
    now = next
  }
  return all
}
