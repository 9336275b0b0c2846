/** The encoding and the rows of a DAG's grid, which the server, the console and the command line share. */
import type { OperatorTaskState } from '../state-machine/states.ts'

/** A grid has tens of thousands of cells, so each state is sent as one letter. */
export const gridLetters = {
  pending: 'p',
  ready: 'y',
  queued: 'q',
  running: 'r',
  retry_wait: 't',
  succeeded: 's',
  failed: 'f',
  cancelled: 'c',
  skipped: 'k',
  upstream_failed: 'u',
  waiting: 'w',
} as const satisfies Record<OperatorTaskState, string>

export const stateOfGridLetter = (letter: string | undefined): OperatorTaskState | undefined =>
  (Object.keys(gridLetters) as OperatorTaskState[]).find((state) => gridLetters[state] === letter)

/**
 * Merges the operator lists of several versions. The first list sets the order. An operator that it lacks follows
 * the operator that it followed in its own version.
 */
export function mergeOperatorLists(lists: readonly (readonly string[])[]): string[] {
  const next = new Map<string | null, string | undefined>()
  for (const list of lists) {
    let previous: string | null = null
    for (const id of list) {
      if (!next.has(id)) {
        next.set(id, next.get(previous))
        next.set(previous, id)
      }
      previous = id
    }
  }
  const merged: string[] = []
  for (let id = next.get(null); id !== undefined; id = next.get(id)) merged.push(id)
  return merged
}
