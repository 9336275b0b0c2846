import { AppError, isFinalRunState, type OperatorTask, type Run, type TaskFailure } from '@celeriac/core'
import { isOutage, sleep } from '@celeriac/runtime'
import { failureOf } from '../dispatch/outbox.ts'
import type { EngineState } from '../engine-state.ts'
import type { EndedChild } from './child-outcome.ts'
import { childRequest, type ChildCreation, type ChildRequest } from './child-request.ts'

/** Their values are checked without a pause, and their rows are inserted by one statement. */
const childrenAtOnce = 250
/** Each uses a connection of the pool. */
const parentsAtOnce = 3
const retryMs = 500
const neverStarted: TaskFailure = { code: 'TASK_CANCELLED', message: 'its child run was never started' }

const isSameWait = (before: OperatorTask | undefined, now: OperatorTask | undefined): boolean =>
  before?.attempt === now?.attempt &&
  before?.wait?.resumedFrom === now?.wait?.resumedFrom &&
  before?.wait?.stop === now?.wait?.stop

/**
 * Creates the child runs that waiting tasks ask for, beside the batches. It keeps nothing that a crash could lose: a
 * waiting task without a child is found whenever its run is loaded.
 */
export class ChildStarter {
  readonly #state: EngineState
  readonly #onEnded: (child: EndedChild) => void
  /** The ordinals that need a child, by run. Runs take turns, so that a long list holds up no other. */
  readonly #wanted = new Map<string, Set<number>>()
  /** The children whose rows may be on their way, and whether each was cancelled meanwhile. */
  readonly #creating = new Map<string, { isCancelled: boolean }>()
  readonly #loops = new Set<Promise<void>>()
  #isStopped = false

  constructor(state: EngineState, onEnded: (child: EndedChild) => void) {
    this.#state = state
    this.#onEnded = onEnded
  }

  start(runId: string, ordinal: number): void {
    const ordinals = this.#wanted.get(runId)
    if (ordinals !== undefined) return void ordinals.add(ordinal)
    this.#wanted.set(runId, new Set([ordinal]))
    this.#wake()
  }

  /** Has the child cancelled again once its row exists, if it is being created. */
  cancel(childId: string): void {
    const creation = this.#creating.get(childId)
    if (creation !== undefined) creation.isCancelled = true
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  #wake(): void {
    if (this.#loops.size >= parentsAtOnce || this.#wanted.size === 0 || this.#isStopped) return
    // It begins after the caller has added the rest of its batch.
    const loop = Promise.resolve()
      .then(() => this.#createNext())
      .finally(() => {
        this.#loops.delete(loop)
        this.#wake()
      })
    this.#loops.add(loop)
  }

  async #createNext(): Promise<void> {
    const [next] = this.#wanted
    if (next === undefined) return
    const [runId, ordinals] = next
    this.#wanted.delete(runId)
    const run = this.#state.cache.get(runId)?.run
    if (run === undefined) return
    const requests: ChildRequest[] = []
    for (const ordinal of ordinals) {
      ordinals.delete(ordinal)
      requests.push(...this.#request(run, ordinal))
      if (requests.length === childrenAtOnce) break
    }
    if (ordinals.size > 0) this.#wanted.set(runId, ordinals)
    if (requests.length > 0) await this.#create(run, requests)
  }

  #request(run: Run, ordinal: number): ChildRequest[] {
    try {
      const request = childRequest(run, ordinal)
      return request === null ? [] : [request]
    } catch (error) {
      this.#refuse(
        { runId: run.head.id, ordinal, attempt: run.tasks[ordinal]?.attempt ?? 0 },
        failureOf(error),
      )
      return []
    }
  }

  async #create(run: Run, requests: readonly ChildRequest[]): Promise<void> {
    const { head } = run
    const { inbox, logger, clock } = this.#state
    const { partition } = head
    const pending = new Map(requests.map((request) => [request.id, { request, isCancelled: false }]))
    for (const [id, creation] of pending) this.#creating.set(id, creation)
    const cancel = (id: string): void => inbox.send(id, { type: 'cancel_requested' }, partition)
    try {
      for (const answer of await this.#ask(head, await this.#keepNew(run, requests))) {
        const creation = pending.get(answer.id)
        if (creation === undefined) continue
        const { parent } = creation.request
        if ('refusal' in answer) this.#refuse(parent, answer.refusal)
        else if (creation.isCancelled) cancel(answer.id)
        else if (answer.isAdmitted)
          inbox.add({
            kind: 'event',
            runId: answer.id,
            event: { type: 'run_created' },
            partition,
            depth: parent.depth,
          })
      }
    } catch (error) {
      logger.warn({ err: error, run_id: head.id }, 'child runs not created; they are tried again')
      await sleep(retryMs, clock)
      // The statement may have been committed all the same.
      for (const [id, { request, isCancelled }] of pending) {
        if (isCancelled) cancel(id)
        this.start(head.id, request.parent.ordinal)
      }
    } finally {
      for (const [id, creation] of pending) if (this.#creating.get(id) === creation) this.#creating.delete(id)
    }
  }

  /** Deals with the tasks that resume a child or have cancelled one, and returns the requests for the children to create. */
  async #keepNew({ head, tasks }: Run, requests: readonly ChildRequest[]): Promise<ChildRequest[]> {
    const { store, database, inbox, cache } = this.#state
    const fresh: ChildRequest[] = []
    for (const request of requests) {
      const { ordinal } = request.parent
      const task = tasks[ordinal]
      const { resumes, stop } = task?.wait ?? {}
      if (!resumes && stop === undefined) {
        fresh.push(request)
        continue
      }
      const child = await database.whileThere(() => store.findRun(request.id))
      // The batches go on during the read. If they have moved the task, they may have resumed the child too.
      if (!isSameWait(task, cache.get(head.id)?.run.tasks[ordinal])) this.start(head.id, ordinal)
      else if (child === null && stop === undefined) fresh.push(request)
      else if (child === null) this.#refuse(request.parent, neverStarted)
      // The cancel loads the child, which reports its end. The row that was read may lack a resume that is not stored yet.
      else if (stop !== undefined) inbox.send(child.id, { type: 'cancel_requested' }, head.partition)
      else if (isFinalRunState(child.state)) this.#onEnded(child)
    }
    return fresh
  }

  /** Throws only outages. Any other error would come again, so it refuses the children. */
  async #ask(parent: Run['head'], requests: readonly ChildRequest[]): Promise<readonly ChildCreation[]> {
    const { createChildren, database, logger } = this.#state
    if (requests.length === 0) return []
    try {
      if (createChildren === undefined)
        throw new AppError('CONFIG_INVALID', 'this engine was built without createChildren')
      return await database.whileThere(() => createChildren(parent, requests))
    } catch (error) {
      if (isOutage(error)) throw error
      logger.error({ err: error, run_id: parent.id }, 'child runs cannot be created')
      return requests.map(({ id }) => ({ id, refusal: failureOf(error) }))
    }
  }

  #refuse(
    { runId, ordinal, attempt }: Pick<ChildRequest['parent'], 'runId' | 'ordinal' | 'attempt'>,
    failure: TaskFailure,
  ): void {
    this.#state.inbox.send(runId, {
      type: 'child_ended',
      ordinal,
      attempt,
      outcome: { failure, retryable: false },
    })
  }
}
