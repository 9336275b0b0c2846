import { readyStates, type TaskMeta } from '@celeriac/celery'

export type OnMeta = (meta: TaskMeta) => void
export type OnUnreadable = (error: unknown) => void

interface Watch {
  readonly onMeta: OnMeta
  readonly onUnreadable: OnUnreadable | undefined
}

/**
 * Who waits for which task, for backends to tell. A final state is told once to each watch and ends it: tasks are told
 * more than once by design (a message and the look-up after it, a repeated delivery), and in no fixed order.
 */
export class Watchers {
  readonly #byTask = new Map<string, Set<Watch>>()
  readonly #onUnwatched: (taskId: string) => void

  /** @param onUnwatched called when the last watch of a task has ended */
  constructor(onUnwatched: (taskId: string) => void = () => undefined) {
    this.#onUnwatched = onUnwatched
  }

  /** Gives the removal of all the watches that it adds; those that have ended stay ended. */
  add(taskIds: readonly string[], onMeta: OnMeta, onUnreadable?: OnUnreadable): () => void {
    const watch: Watch = { onMeta, onUnreadable }
    for (const taskId of taskIds) {
      const watches = this.#byTask.get(taskId)
      if (watches === undefined) this.#byTask.set(taskId, new Set([watch]))
      else watches.add(watch)
    }
    return () => {
      for (const taskId of taskIds) {
        const watches = this.#byTask.get(taskId)
        if (watches?.delete(watch) === true && watches.size === 0) this.#end(taskId)
      }
    }
  }

  tell(meta: TaskMeta): void {
    const watches = this.#byTask.get(meta.task_id)
    if (watches === undefined) return
    if (readyStates.has(meta.status)) this.#end(meta.task_id)
    for (const { onMeta } of watches) onMeta(meta)
  }

  /** Ends the watches of a task whose final state cannot be read. */
  fail(taskId: string, error: unknown): void {
    const watches = this.#byTask.get(taskId)
    if (watches === undefined) return
    this.#end(taskId)
    for (const { onUnreadable } of watches) onUnreadable?.(error)
  }

  isWatched(taskId: string): boolean {
    return this.#byTask.has(taskId)
  }

  get taskIds(): readonly string[] {
    return [...this.#byTask.keys()]
  }

  clear(): void {
    for (const taskId of this.taskIds) this.#end(taskId)
  }

  #end(taskId: string): void {
    this.#byTask.delete(taskId)
    this.#onUnwatched(taskId)
  }
}
