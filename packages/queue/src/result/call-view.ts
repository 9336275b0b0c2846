import { readyStates, type CallInstance, type TaskMeta } from '@celeriac/celery'
import { isAppError } from '@celeriac/core'
import { copyIdOf, instanceOfMeta } from './own-results.ts'
import type { ResultBackend } from './result-backend.ts'
import type { OnMeta, OnUnreadable } from './watchers.ts'

/** The states that the ids of a call held when it was made. */
type EarlierStates = readonly (TaskMeta | undefined)[]

const lookAgainMs = 1_000

/** Shows a backend as the handles of one call see it: without the states of other calls that have the same ids. */
export function viewOfCall(
  backend: ResultBackend,
  instance: CallInstance,
  earlier: EarlierStates,
): ResultBackend {
  const view = new CallView(backend, instance, earlier)
  return new Proxy(backend, {
    get(_, name): unknown {
      const owner = name in view ? view : backend
      const member: unknown = Reflect.get(owner, name)
      return typeof member === 'function' ? member.bind(owner) : member
    },
  })
}

class CallView implements Pick<ResultBackend, 'find' | 'watch' | 'forget'> {
  readonly #backend: ResultBackend
  readonly #instance: CallInstance
  readonly #earlier: EarlierStates

  constructor(backend: ResultBackend, instance: CallInstance, earlier: EarlierStates) {
    this.#earlier = earlier
    this.#backend = backend
    this.#instance = instance
  }

  async find(taskIds: readonly string[]): Promise<ReadonlyMap<string, TaskMeta>> {
    const stored = await this.#backend.find(this.#withCopies(taskIds))
    const found = new Map<string, TaskMeta>()
    for (const id of taskIds) {
      const meta = this.#choose(stored.get(id), stored.get(copyIdOf(id, this.#instance)))
      if (meta !== undefined) found.set(id, { ...meta, task_id: id })
    }
    return found
  }

  async watch(taskIds: readonly string[], onMeta: OnMeta, onUnreadable?: OnUnreadable): Promise<() => void> {
    const removals = new Map<string, () => void>()
    const watchCopy = (id: string): void => {
      if (!removals.has(id)) removals.set(id, this.#watchCopy(id, onMeta, onUnreadable))
    }
    const onState = (meta: TaskMeta): void => {
      const owner = instanceOfMeta(meta)
      if (owner?.text === this.#instance.text) onMeta(meta)
      else if (owner !== null || readyStates.has(meta.status)) watchCopy(meta.task_id)
    }
    const removeCopies = (): void => removals.forEach((remove) => remove())
    try {
      const unwatch = await this.#backend.watch(taskIds, onState, onUnreadable)
      return () => {
        unwatch()
        removeCopies()
      }
    } catch (error) {
      removeCopies()
      throw error
    }
  }

  forget(taskIds: readonly string[]): Promise<void> {
    return this.#backend.forget(this.#withCopies(taskIds))
  }

  /** Another call holds the id. The id is still polled, because a replacement ends there. */
  #watchCopy(id: string, onMeta: OnMeta, onUnreadable?: OnUnreadable): () => void {
    let isOver = false
    let unwatch: (() => void) | undefined
    let cancelLook: (() => void) | undefined
    const end = (): void => {
      isOver = true
      unwatch?.()
      cancelLook?.()
    }
    const tell = (meta: TaskMeta | undefined): void => {
      if (isOver || meta === undefined) return
      if (readyStates.has(meta.status)) end()
      onMeta({ ...meta, task_id: id })
    }
    const look = async (): Promise<void> => {
      try {
        tell((await this.find([id])).get(id))
        if (!isOver) unwatch ??= await this.#backend.watch([copyIdOf(id, this.#instance)], tell, onUnreadable)
      } catch (error) {
        if (!isAppError(error) || !error.retryable) onUnreadable?.(error)
      }
      if (isOver) return end()
      // The timer must not keep a program alive whose application has stopped.
      const timer = setTimeout(() => void look(), lookAgainMs).unref()
      cancelLook = () => clearTimeout(timer)
    }
    void look()
    return end
  }

  /** The time alone would not do, because the clock of the worker that runs this call may be behind. */
  #isEarlier({ task_id: id, date_done: doneAt }: TaskMeta): boolean {
    const wasThere = this.#earlier.some((each) => each?.task_id === id && each.date_done === doneAt)
    return wasThere && Date.parse(doneAt ?? '') <= (this.#instance.appliedAt ?? 0)
  }

  #withCopies(taskIds: readonly string[]): readonly string[] {
    return taskIds.flatMap((id) => [id, copyIdOf(id, this.#instance)])
  }

  #choose(underId: TaskMeta | undefined, copy: TaskMeta | undefined): TaskMeta | undefined {
    if (underId === undefined) return copy
    const owner = instanceOfMeta(underId)
    if (owner === null && this.#isEarlier(underId)) return copy
    // Any other state that cannot be attributed may be this call's, and no other would follow it.
    if (owner === null || owner.isUncertain) return copy ?? underId
    const isOwn = owner.text === this.#instance.text
    if (isOwn && readyStates.has(underId.status)) return underId
    const isReplacement = owner.isReplacing && (owner.appliedAt ?? 0) > (this.#instance.appliedAt ?? 0)
    if (copy !== undefined && readyStates.has(copy.status)) return copy
    return isOwn || isReplacement ? underId : copy
  }
}
