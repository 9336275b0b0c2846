import { readyStates, type CallInstance, type TaskMeta } from '@celeriac/celery'
import { isAppError, type Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { copyIdOf, instanceOfMeta } from './own-results.ts'
import type { ResultBackend } from './result-backend.ts'
import type { OnMeta, OnUnreadable } from './watchers.ts'

interface WaitingApp {
  readonly clock: Clock
  readonly options: { readonly logger?: Logger }
}

/** The states that the ids of a call held when it was made. */
type EarlierStates = readonly (TaskMeta | undefined)[]

const lookAgainMs = 1_000
const warnAfterMs = 30_000
const warnedApps = new WeakSet<WaitingApp>()
/** Such a worker leaves no trace, so its call looks like one that is still queued, and the wait cannot safely be ended. */
const takenIdAdvice =
  "holds another call's success, so no result will arrive if a Python worker, or one of 0.4.0 or older, runs this call; " +
  'use a new taskId, forget() the old result before you call, or read the first result with app.result(id)'

/** Shows a backend as the handles of one call see it: without the states of other calls that have the same ids. */
export function viewOfCall(
  backend: ResultBackend,
  instance: CallInstance,
  app: WaitingApp,
  earlier: EarlierStates,
): ResultBackend {
  const view = new CallView(backend, instance, app, earlier)
  return new Proxy(backend, {
    get(_, name): unknown {
      const owner = name in view ? view : backend
      const member: unknown = Reflect.get(owner, name)
      return typeof member === 'function' ? member.bind(owner) : member
    },
  })
}

class CallView implements Pick<ResultBackend, 'find' | 'watch' | 'forget' | 'explainWait'> {
  readonly #backend: ResultBackend
  readonly #instance: CallInstance
  readonly #app: WaitingApp
  readonly #earlier: EarlierStates
  /** These ids hold another call's success, and no worker has stored a state of this call. */
  readonly #takenIds = new Set<string>()

  constructor(backend: ResultBackend, instance: CallInstance, app: WaitingApp, earlier: EarlierStates) {
    this.#earlier = earlier
    this.#backend = backend
    this.#instance = instance
    this.#app = app
  }

  async find(taskIds: readonly string[]): Promise<ReadonlyMap<string, TaskMeta>> {
    const stored = await this.#backend.find(this.#withCopies(taskIds))
    const found = new Map<string, TaskMeta>()
    for (const id of taskIds) {
      const meta = this.#choose(stored.get(id), stored.get(copyIdOf(id, this.#instance)))
      if (meta !== undefined) found.set(id, { ...meta, task_id: id })
      if (meta === undefined && stored.get(id)?.status === 'SUCCESS') this.#takenIds.add(id)
      else this.#takenIds.delete(id)
    }
    return found
  }

  async watch(taskIds: readonly string[], onMeta: OnMeta, onUnreadable?: OnUnreadable): Promise<() => void> {
    const removals = new Map<string, () => void>()
    const onState = (meta: TaskMeta): void => {
      if (instanceOfMeta(meta)?.text === this.#instance.text) onMeta(meta)
      else if (readyStates.has(meta.status))
        removals.set(meta.task_id, this.#watchCopy(meta.task_id, onMeta, onUnreadable))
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

  explainWait(taskIds: readonly string[]): string | undefined {
    const id = taskIds.find((each) => this.#takenIds.has(each))
    return id === undefined ? undefined : `the task id ${id} ${takenIdAdvice}`
  }

  #warnOnce(taskId: string): void {
    if (!this.#takenIds.has(taskId) || warnedApps.has(this.#app)) return
    warnedApps.add(this.#app)
    const { logger } = this.#app.options
    if (logger === undefined)
      process.emitWarning(`still waiting: the task id ${taskId} ${takenIdAdvice}`, 'CeleriacWarning')
    else logger.warn({ task_id: taskId }, `still waiting: the task id ${takenIdAdvice}`)
  }

  /** The end of another call has ended the watch of the id. The id is still polled, because a replacement ends there. */
  #watchCopy(id: string, onMeta: OnMeta, onUnreadable?: OnUnreadable): () => void {
    const warnAt = this.#app.clock.now() + warnAfterMs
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
      if (this.#app.clock.now() >= warnAt) this.#warnOnce(id)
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
