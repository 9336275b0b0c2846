import type { HeldCopy, Run, Site } from '../runs/run.ts'

/** How near a worker is to the data of an operator, the nearest first. */
export const localityLevels = ['process', 'node', 'zone', 'any'] as const
export type LocalityLevel = (typeof localityLevels)[number]

/** A smaller input is read from the store in less time than it takes to choose a worker for it. */
export const leastHeldBytes = 1_048_576
/** This is about what a gigabit network carries. */
const movedBytesPerMs = 100_000
/** A worker needs the shortest wait to free the slot of the upstream operator. The longest one is Spark's default. */
const waitMs = { shortest: 100, longest: 3_000 } as const

export function localityOf(site: Site, home: Site | null): LocalityLevel {
  if (home === null) return 'any'
  if (site.host === home.host) return site.worker === home.worker ? 'process' : 'node'
  return site.zone !== null && site.zone === home.zone ? 'zone' : 'any'
}

/** Finds the host that holds the most bytes of an operator's inputs, and adds them up. Null means that none holds any. */
export function homeOf(
  run: { readonly plan: Run['plan']; readonly tasks: Readonly<Run['tasks']> },
  ordinal: number,
): HeldCopy | null {
  let home: HeldCopy | null = null
  let bytesByHost: Map<string, number> | undefined
  for (const { from, fromPort } of run.plan.operators[ordinal]?.inputs ?? []) {
    const held = run.tasks[from]?.result?.outputs[fromPort]?.held
    if (held === undefined || held.bytes < leastHeldBytes) continue
    bytesByHost ??= new Map()
    const bytes = (bytesByHost.get(held.host) ?? 0) + held.bytes
    bytesByHost.set(held.host, bytes)
    if (home === null || bytes > home.bytes) home = { ...held, bytes }
  }
  return home
}

/** Waiting at one level is worth a tenth of the usual duration, or the time to move the bytes if that is less. */
export function localityWaitMs(bytes: number, usualMs: number | null): number {
  const worthMs = Math.min(bytes / movedBytesPerMs, (usualMs ?? Infinity) / 10)
  return Math.round(Math.min(Math.max(worthMs, waitMs.shortest), waitMs.longest))
}
