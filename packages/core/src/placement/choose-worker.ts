import type { Site } from '../runs/run.ts'
import { localityLevels, localityOf, type LocalityLevel } from './locality.ts'
import { fitsInto, timesItFits, type Amounts, type Resources } from './resources.ts'

/** A live worker that takes assignments for the executor of an operator. */
export interface Candidate extends Site {
  /** It is null for a worker that declares no resources. */
  readonly capacity: Resources | null
  readonly room: Amounts
  readonly freeSlots: number
  /** An operator with the same demand waits at this worker already. */
  readonly hasLine: boolean
}

export interface PlacementRequest {
  readonly demand: Resources | null
  /** Only the given workers will do, even without a demand, so the shared queue is no option. */
  readonly isRestricted?: boolean
  readonly home: Site | null
  /** How long the operator may wait at each level of locality, and how long it has waited in all. */
  readonly levelWaitMs: number
  readonly waitedMs: number
  /** How often workers have declined it. */
  readonly declines: number
}

export interface Assignment {
  readonly kind: 'assigned'
  readonly worker: string
  readonly level: LocalityLevel
  /** The worker is busy, so the operator will wait there. */
  readonly isInLine: boolean
  /** The worker declines the operator if it cannot start it within this time. */
  readonly waitMs: number
}

/** `shared` is the queue of the executor. With `no_room` and `fits_nowhere` the operator stays with the engine. */
export type WorkerChoice = Assignment | { readonly kind: 'shared' | 'no_room' | 'fits_nowhere' }

/** An operator that waits for resources is placed anew this often, since another worker may have room by then. */
const resourceWaitMs = 500
/** Workers of one host share its copies, so nothing is gained by waiting for the very process. */
const delayedLevels = ['node', 'zone'] as const

/**
 * Chooses where a ready operator runs, by delay scheduling: the longer it has waited, the farther from its data it may
 * go. A level is passed at once if it has no worker, or only busy ones at which somebody waits already.
 */
export function chooseWorker(request: PlacementRequest, workers: readonly Candidate[]): WorkerChoice {
  const { demand, home, levelWaitMs, waitedMs } = request
  const able = workers.filter(({ capacity }) => demand === null || timesItFits(demand, capacity) > 0)
  const willAnyDo = demand === null && request.isRestricted !== true
  if (!willAnyDo && able.length === 0) return { kind: 'fits_nowhere' }
  for (const [index, level] of delayedLevels.entries()) {
    // A clock that was set back must not lengthen the wait.
    const leftMs = (index + 1) * levelWaitMs - Math.max(0, waitedMs)
    const isLevelThere = level === 'node' || able.some((worker) => localityOf(worker, home) === level)
    if (leftMs <= 0 || !isLevelThere) continue
    const near = able.filter((worker) => distance(worker, home) <= localityLevels.indexOf(level))
    const assignment = assign(request, near, leftMs)
    if (assignment !== null) return assignment
  }
  if (willAnyDo) return { kind: 'shared' }
  return assign(request, able, resourceWaitMs) ?? { kind: 'no_room' }
}

const distance = (worker: Site, home: Site | null): number => localityLevels.indexOf(localityOf(worker, home))

function assign(
  { demand, home, declines }: PlacementRequest,
  workers: readonly Candidate[],
  waitMs: number,
): Assignment | null {
  const hasRoom = ({ room }: Candidate): boolean => demand === null || fitsInto(demand, room)
  // Machines with many GPUs come last, which keeps them for the operators that need them.
  const byMerit = (a: Candidate, b: Candidate): number =>
    distance(a, home) - distance(b, home) || (a.capacity?.gpu ?? 0) - (b.capacity?.gpu ?? 0)
  const [free] = workers
    .filter((worker) => worker.freeSlots > 0 && hasRoom(worker))
    .toSorted((a, b) => byMerit(a, b) || b.freeSlots - a.freeSlots)
  const open = workers.filter(({ hasLine }) => !hasLine).toSorted(byMerit)
  const roomy = open.filter(hasRoom)
  // A slot may come free anywhere, so those workers are tried in turn. Room has to be saved up at one and the same.
  const chosen = free ?? roomy[declines % roomy.length] ?? open[0]
  if (chosen === undefined) return null
  const level = localityOf(chosen, home)
  return { kind: 'assigned', worker: chosen.worker, level, isInLine: chosen !== free, waitMs }
}
