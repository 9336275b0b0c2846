import type { OperatorTaskView } from '@celeriac/contracts/http'
import { createContext, useContext, useSyncExternalStore } from 'react'

export type OperatorProgress = Pick<
  OperatorTaskView,
  | 'state'
  | 'attempt'
  | 'progress'
  | 'started_at'
  | 'finished_at'
  | 'wait'
  | 'items'
  | 'attempts'
  | 'skipped_by'
  | 'reuse'
  | 'outputs'
  | 'error'
>

/**
 * How the operators of a run stand. Each drawn operator listens to its own entry, so that a change of one in five thousand
 * draws one.
 */
export class OperatorStates {
  readonly #states = new Map<string, OperatorProgress>()
  readonly #listeners = new Map<string, Set<() => void>>()
  readonly #listenersToAll = new Set<() => void>()

  get(id: string): OperatorProgress | undefined {
    return this.#states.get(id)
  }

  set(id: string, state: OperatorProgress): void {
    this.#states.set(id, state)
    this.#listeners.get(id)?.forEach((listener) => listener())
    this.#listenersToAll.forEach((listener) => listener())
  }

  /** For what draws all operators at once. */
  listenToAll(listener: () => void): () => void {
    this.#listenersToAll.add(listener)
    return () => this.#listenersToAll.delete(listener)
  }

  listen(id: string, listener: () => void): () => void {
    const listeners = this.#listeners.get(id) ?? new Set()
    this.#listeners.set(id, listeners.add(listener))
    return () => {
      listeners.delete(listener)
      if (listeners.size === 0) this.#listeners.delete(id)
    }
  }
}

const nothing = new OperatorStates()
/** Of the run whose graph is shown; without one operators have no states. */
export const OperatorStatesContext = createContext(nothing)

export function useOperatorState(id: string): OperatorProgress | undefined {
  const states = useContext(OperatorStatesContext)
  const read = () => states.get(id)
  return useSyncExternalStore((listener) => states.listen(id, listener), read, read)
}
