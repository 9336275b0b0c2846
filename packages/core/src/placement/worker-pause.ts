import type { Instant } from '../encoding/json.ts'

/** Selects the workers with a name, on a host, or with a label, which is written `key=value`. */
export interface PauseTarget {
  readonly kind: 'worker' | 'host' | 'label'
  readonly name: string
}

export interface WorkerPause extends PauseTarget {
  readonly reason: string | null
  readonly pausedBy: string
  readonly pausedAt: Instant
}

/** Celery's node names have the form `name@host`. */
export const hostInName = (worker: string): string => worker.slice(worker.lastIndexOf('@') + 1)

export const pauseKey = ({ kind, name }: PauseTarget): string => `${kind} ${name}`

/** A paused worker reports this, followed by the key of the pause. */
export const adminPausePrefix = 'an admin has paused the '
export const isAdminPause = (reason: string): boolean => reason.startsWith(adminPausePrefix)

/** Lists the keys of all pauses that would apply to the worker. */
export const listPauseKeys = (
  worker: string,
  host = hostInName(worker),
  labels: Readonly<Record<string, string>> = {},
): string[] => [
  pauseKey({ kind: 'worker', name: worker }),
  ...[...new Set([host, hostInName(worker)])].map((name) => pauseKey({ kind: 'host', name })),
  ...Object.entries(labels).map((pair) => pauseKey({ kind: 'label', name: pair.join('=') })),
]
