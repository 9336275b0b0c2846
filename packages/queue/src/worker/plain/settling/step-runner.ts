import { randomUUID, createHash } from 'node:crypto'
import {
  completeChord,
  failChord,
  failedPartOption,
  planApply,
  readIdentity,
  revokeChord,
  wordsOf,
  type CanvasPlan,
  type CanvasStep,
  type CompletedChord,
  type CurrentTask,
  type IsInline,
  type PlanContext,
  type PublishStep,
  type ResultTuple,
  type StoreStep,
  type TaskCall,
} from '@celeriac/celery'
import { AppError, isAppError, type OutgoingMessage } from '@celeriac/core'
import { activeTracer, errorTypeOf, tracePublishing } from '@celeriac/runtime'
import type { Destinations } from '../../../destinations.ts'
import { addRetriedPart, failReplacedBody, keepResults, noteCause } from '../../../failures/failed-chords.ts'
import { listTaskIds, type FlowDeps } from '../../../failures/replaced-ends.ts'
import { inheritInstance } from '../../../identity/identify-canvas.ts'
import { identifyResult } from '../../../result/own-results.ts'
import type { StoredResult } from '../../../result/result-backend.ts'
import { Abandoned } from '../../delivery/patience.ts'
import type { DeliveryReport } from '../../delivery/result-publisher.ts'
import { jobContext } from '../../pool/job-context.ts'
import { JobSignal } from '../../pool/job-signal.ts'
import type { JobHost } from '../../pool/task-pool.ts'
import { runAsCurrentTask } from '../app/current-task.ts'
import type { DelayedReturn } from '../waiting/delayed-return.ts'
import { keyOf } from '../plain-task.ts'
import type { TaskRegistry } from '../app/registered-task.ts'
import type { TaskContext } from '../app/task-context.ts'
import type { ResultWriter } from './result-writer.ts'
import { chordMarker, markSensitive } from './sensitive-steps.ts'
import type { TaskApp } from '../app/task-app.ts'

export interface StepDeps extends FlowDeps {
  readonly app: TaskApp
  /** The tasks of the application and the built-in ones. */
  readonly tasks: TaskRegistry
  /** Tells whether this worker calls an errback itself. */
  readonly isInline: IsInline
  readonly delays: DelayedReturn
  readonly destinations: Destinations
  readonly writer: ResultWriter
}

/**
 * Carries out steps on behalf of one task, in order, each until it is done for good: a message confirmed, a result stored, a
 * part counted. Only then the caller acknowledges the task; a worker that dies before leads to the same steps once more,
 * with the same ids. Consecutive publications go out together.
 *
 * A service that is away is waited for. What cannot be carried out at all (a message that is too large, a value without a
 * form on the wire) would fail again after every redelivery, so it never leads to one: `run` throws, and the caller tells
 * a failure instead with `tell`, which leaves out what cannot be told either, with an error in the log.
 */
export class StepRunner {
  /** What is planned in this context gets the same ids whenever the task is delivered. */
  readonly context: PlanContext & { readonly current: CurrentTask }
  readonly isInline: IsInline
  readonly #deps: StepDeps
  readonly #call: TaskCall
  readonly #queue: string

  /** What a built-in task plans while it runs inherits no priority, and has other ids than what follows its end. */
  constructor(deps: StepDeps, call: TaskCall, queue: string, isBuiltIn = false) {
    this.isInline = deps.isInline
    this.#deps = deps
    this.#call = call
    this.#queue = queue
    const { id, rootId, parentId } = call
    const priority = deps.app.inheritPriority === true && !isBuiltIn ? call.priority : null
    const attempt = keyOf(call) + readIdentity(call).instance.text
    const newId = derivedIds(isBuiltIn ? `${attempt}/built-in` : attempt)
    const { replyTo, needsChordMembers } = deps.app.backend
    this.context = { newId, replyTo, needsChordMembers, current: { id, rootId, parentId, priority } }
  }

  /** What a handler calls gets random ids, because another run of it may call something else. */
  get handlerContext(): PlanContext {
    return { ...this.context, newId: randomUUID }
  }

  /** @throws Abandoned; AppError when something cannot be written: nothing of its step has happened then. */
  async run(steps: readonly CanvasStep[]): Promise<void> {
    for (let index = 0; index < steps.length; index++) {
      const step = steps[index] as CanvasStep
      if (step.kind !== 'publish') {
        await this.#perform(step)
        continue
      }
      const batch: PublishStep[] = [step]
      for (let next = steps[index + 1]; next?.kind === 'publish'; next = steps[++index + 1]) batch.push(next)
      await this.#publish(batch)
    }
  }

  /** Runs the steps of a plan and gives its result. What it has called is added to `children`. */
  async carryOut(plan: CanvasPlan, children: ResultTuple[] = []): Promise<ResultTuple | null> {
    await this.run(plan.steps)
    for (const child of plan.children) children.push(child)
    return plan.result
  }

  /** Carries out what it can. This is for the end of a task, when nobody is left to hear of a fault. @throws Abandoned */
  async tell(steps: readonly CanvasStep[]): Promise<void> {
    for (const step of steps) {
      try {
        await this.run([step])
      } catch (error) {
        if (error instanceof Abandoned) throw error
        const { task, id: taskId } = this.#call
        this.#deps.logger.error(
          { err: error, task, task_id: taskId, step: step.kind },
          'a part of the end of a task cannot be told; it is left out',
        )
      }
    }
  }

  /**
   * Calls the body of a chord, or ends it with a ChordError where that is not possible. Its parts are counted, and counting
   * one of them again would change nothing: so no fault of the body may fail the member that came in last. @throws Abandoned
   */
  async completeChord(chord: CompletedChord): Promise<void> {
    try {
      const { task_id: markerId } = chordMarker(chord.groupId)
      const isSensitive = (await this.#deps.writer.find([markerId])).has(markerId)
      const kept = await keepResults(chord, isSensitive, this.#deps, this.#call)
      const steps = this.#isRevoked(kept)
        ? revokeChord(kept)
        : completeChord(kept, this.context, this.isInline)
      await failReplacedBody(kept, steps, this.#call, this.#deps)
      await this.run(isSensitive ? markSensitive(steps, ({ args }) => Array.isArray(args[0])) : steps)
    } catch (error) {
      if (error instanceof Abandoned) throw error
      await this.#failChord(chord, error)
    }
  }

  #isRevoked({ parts, body }: CompletedChord): boolean {
    if (!parts.some(({ state }) => state === 'REVOKED')) return false
    const [id = ''] = listTaskIds([body])
    return this.#deps.revoked.findCovering(id, [this.#call])?.isReplaced === false
  }

  async #failChord(chord: Pick<CompletedChord, 'groupId' | 'body'>, error: unknown): Promise<void> {
    const { logger } = this.#deps
    logger.warn(
      { err: error, group_id: chord.groupId },
      'the body of a chord cannot be called; it has failed',
    )
    const failure = { message: `The body cannot be called: ${wordsOf(error)}` }
    const steps = failChord(chord, failure, this.context, this.isInline)
    await failReplacedBody(chord, steps, this.#call, this.#deps)
    await this.tell(steps)
  }

  async #perform(step: Exclude<CanvasStep, PublishStep>): Promise<void> {
    const { app, patience, writer } = this.#deps
    switch (step.kind) {
      case 'store':
        return writer.store(this.#storedResult(step))
      case 'return_part':
        return this.#returnPart(step)
      case 'call_errback':
        return this.#callErrback(step)
      case 'save_group':
        return patience.call(() => app.backend.saveGroup(step.groupId, step.result))
      case 'set_chord_size':
        return patience.call(() => app.backend.setChordSize(step.groupId, step.size, step.members))
      case 'grow_chord':
        return patience.call(() => app.backend.growChord(step.groupId, step.members))
      case 'end_chord':
        return patience.call(() => app.backend.endChord(step.groupId, step.outcome))
    }
  }

  async #publish(steps: readonly PublishStep[]): Promise<void> {
    const { app, clock, logger } = this.#deps
    const messages = steps.map((step) => app.messageOf(inheritInstance(step, this.#call), clock.now()))
    const recording = this.#deps.history.records.addSent(steps, messages)
    if (recording !== undefined) await recording
    const deliver = (): Promise<DeliveryReport[]> =>
      Promise.all(messages.map((message) => this.#deliver(message)))
    const tracer = activeTracer()
    const reports = await (tracer === null ? deliver() : tracePublishing(tracer, messages, deliver))
    for (const [index, report] of reports.entries()) {
      if (report === 'abandoned') throw new Abandoned()
      if (report === 'unroutable')
        logger.error(
          { task_id: this.#call.id, published: steps[index]?.call.task, queue: messages[index]?.routingKey },
          'what follows a task has no queue; it is lost',
        )
    }
  }

  /** A queue that does not exist yet is made, as Celery does (`task_create_missing_queues`). */
  async #deliver(given: OutgoingMessage): Promise<DeliveryReport> {
    const { publisher, destinations, patience } = this.#deps
    const about = { task_id: this.#call.id }
    const message = await patience.call(() => destinations.prepareMessage(given))
    const report = await publisher.deliver(message, about)
    if (report !== 'unroutable' || !(await destinations.createQueuesFor(message))) return report
    return publisher.deliver(message, about)
  }

  #storedResult(step: StoreStep): StoredResult {
    const { app, clock, worker } = this.#deps
    const isExtended = app.resultExtended === true && step.taskId === this.#call.id
    return {
      replyTo: step.replyTo,
      request: isExtended ? { call: this.#call, worker } : undefined,
      meta: {
        task_id: step.taskId,
        status: step.state,
        result: step.result,
        traceback: step.traceback,
        children: step.children,
        date_done: new Date(clock.now()).toISOString().replace('Z', '+00:00'),
        group_id: step.groupId,
        parent_id: step.parentId,
        celeriac_call: identifyResult(this.#call),
        ...(step.isSensitive && { sensitive: true }),
        ...(isExtended ? extended(this.#call, worker, this.#queue) : {}),
      },
    }
  }

  async #returnPart(step: Extract<CanvasStep, { kind: 'return_part' }>): Promise<void> {
    const { app, patience, logger } = this.#deps
    const { part, body } = step
    if (!app.backend.hasChords) {
      logger.error({ task_id: part.taskId, backend: app.backend.name }, 'this result backend has no chords')
      return
    }
    if (body.options?.[failedPartOption] !== undefined) {
      const chord = await addRetriedPart(step, { rootId: this.#call.rootId, queue: this.#queue }, this.#deps)
      return chord === null ? undefined : this.completeChord(chord)
    }
    const { groupId } = part
    await noteCause(step, this.#call, this.#deps)
    if (step.isSensitive) await this.#deps.writer.store({ replyTo: null, meta: chordMarker(groupId) })
    try {
      for (;;) {
        const progress = await patience.call(() => app.backend.addChordPart(part))
        if (progress.kind === 'waiting' || progress.kind === 'ended') return
        if (progress.kind === 'claimed') {
          await patience.pause(progress.retryAfterMs)
          continue
        }
        const header = progress.header ?? (await patience.call(() => app.backend.findGroup(groupId)))
        return await this.completeChord({ groupId, parts: progress.parts, body, header })
      }
    } catch (error) {
      // What another member has left cannot be read: this one has not failed for it.
      if (!isAppError(error) || error.code !== 'BROKER_MESSAGE_MALFORMED') throw error
      await this.#failChord({ groupId, body }, error)
    }
  }

  /** Makes the context of code that runs in this worker after the task has failed. */
  createCallbackContext(task: string, taskId: string, signal: JobSignal): TaskContext {
    const { logger, worker } = this.#deps
    const refuse = (): Promise<never> =>
      Promise.reject(new AppError('TASK_CANVAS_INVALID', 'an errback has neither a state nor a chord'))
    const host: JobHost = {
      logger: logger.child({ task, task_id: taskId }),
      updateState: refuse,
      addToChord: refuse,
      apply: async (signature, options) =>
        this.carryOut(planApply(signature, { options }, this.handlerContext)),
    }
    const deliveryInfo = { exchange: '', routingKey: this.#queue, queue: this.#queue }
    const request = { ...this.#call, hostname: worker, redelivered: false, deliveryInfo }
    return jobContext(request, host, signal)
  }

  /** An errback of this process gets `(request, exception, traceback)` before its own arguments. A failure is only logged. */
  async #callErrback(step: Extract<CanvasStep, { kind: 'call_errback' }>): Promise<void> {
    const { errback, taskId, exception, traceback } = step
    const { tasks } = this.#deps
    const call = this.#call
    const context = this.createCallbackContext(errback.task, taskId, new JobSignal())
    const failed = { id: taskId, task: call.task, root_id: call.rootId, parent_id: call.parentId }
    const args = errback.immutable ? errback.args : [failed, { ...exception }, traceback, ...errback.args]
    try {
      const task = tasks.find(errback.task)
      if (task !== null)
        await runAsCurrentTask({ task, context }, () => task.run(args, errback.kwargs, context))
    } catch (err) {
      context.logger.error(step.isSensitive ? { exc_type: errorTypeOf(err) } : { err }, 'an errback failed')
    }
  }
}

const extended = (call: TaskCall, worker: string, queue: string): Partial<StoredResult['meta']> => ({
  name: call.task,
  args: call.args,
  kwargs: call.kwargs,
  worker,
  retries: call.retries,
  queue,
  ...(call.stampedHeaders === null ? {} : { stamped_headers: call.stampedHeaders, stamps: call.stamps }),
})

/**
 * Ids of what follows an attempt (`keyOf` its call), each derived from that and the count of ids before: a task that is
 * delivered twice publishes the same ids twice. In the form of UUIDs (version 5).
 */
export function derivedIds(attempt: string): () => string {
  let count = 0
  return () => {
    const digest = createHash('sha1').update(`celeriac/${attempt}/${count++}`).digest()
    digest.writeUInt8((digest.readUInt8(6) & 0x0f) | 0x50, 6)
    digest.writeUInt8((digest.readUInt8(8) & 0x3f) | 0x80, 8)
    const hex = digest.toString('hex')
    return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join(
      '-',
    )
  }
}
