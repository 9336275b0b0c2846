import {
  completeChord,
  failChord,
  wordsOf,
  type CanvasStep,
  type CompletedChord,
  type CurrentTask,
  type PublishStep,
  type SignatureDict,
  type StoreStep,
  type TaskCall,
} from '@celeriac/celery'
import { isAppError, type Broker, type OutgoingMessage } from '@celeriac/core'
import type { StoredResult } from '../../result/result-backend.ts'
import type { ResultPublisher } from '../result-publisher.ts'
import type { DelayedReturn } from './delayed-return.ts'
import type { TaskApp } from './task-app.ts'
import { Abandoned, patiently, pause, type PatientOptions, type ResultWriter } from './result-writer.ts'

/**
 * DESIGN
 *
 * Carries the steps of a plan out, in order, each until it is done for good: a message is confirmed, a result stored, a
 * part counted. Only then the caller acknowledges the task; a worker that dies before leads to the same steps once more,
 * with the same ids. Consecutive publications go out together.
 *
 * A service that is away is waited for. What cannot be carried out at all (a message that is too large, a value without a
 * form on the wire) would fail again after every redelivery, so it never leads to one: `run` throws, and the caller tells
 * a failure instead with `tell`, which leaves out what cannot be told either, with an error in the log.
 */
export interface StepRunnerOptions extends PatientOptions {
  readonly app: TaskApp
  readonly broker: Broker
  readonly delays: DelayedReturn
  readonly publisher: ResultPublisher
  readonly writer: ResultWriter
  readonly nodeName: string
  /** Calls an errback of this process. */
  readonly callErrback: (
    step: Extract<CanvasStep, { kind: 'call_errback' }>,
    about: StepsAbout,
  ) => Promise<void>
}

/** On whose behalf. */
export interface StepsAbout {
  readonly call: TaskCall
  readonly queue: string
  readonly current: CurrentTask
  readonly newId: () => string
}

export class StepRunner {
  readonly #options: StepRunnerOptions

  constructor(options: StepRunnerOptions) {
    this.#options = options
  }

  /** @throws Abandoned; AppError when something cannot be written: nothing of its step has happened then. */
  async run(steps: readonly CanvasStep[], about: StepsAbout): Promise<void> {
    for (let index = 0; index < steps.length; index++) {
      const step = steps[index] as CanvasStep
      if (step.kind !== 'publish') {
        await this.#perform(step, about)
        continue
      }
      const batch: PublishStep[] = [step]
      for (let next = steps[index + 1]; next?.kind === 'publish'; next = steps[++index + 1]) batch.push(next)
      await this.#publish(batch, about)
    }
  }

  /** Carries out what can be: for the end of a task when nobody is left to hear of a fault. @throws Abandoned */
  async tell(steps: readonly CanvasStep[], about: StepsAbout): Promise<void> {
    for (const step of steps) {
      try {
        await this.run([step], about)
      } catch (error) {
        if (error instanceof Abandoned) throw error
        const { task, id: taskId } = about.call
        this.#options.logger.error(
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
  async completeChord(chord: CompletedChord, about: StepsAbout): Promise<void> {
    const { app } = this.#options
    const context = { newId: about.newId, replyTo: app.backend.replyTo, current: about.current }
    try {
      await this.run(completeChord(chord, context, this.isInline), about)
    } catch (error) {
      if (error instanceof Abandoned) throw error
      await this.#failChord(chord, error, about)
    }
  }

  async #failChord(
    chord: Pick<CompletedChord, 'groupId' | 'body'>,
    error: unknown,
    about: StepsAbout,
  ): Promise<void> {
    const { app, logger } = this.#options
    logger.warn(
      { err: error, group_id: chord.groupId },
      'the body of a chord cannot be called; it has failed',
    )
    const context = { newId: about.newId, replyTo: app.backend.replyTo, current: about.current }
    const failure = { message: `The body cannot be called: ${wordsOf(error)}` }
    await this.tell(failChord(chord, failure, context, this.isInline), about)
  }

  async #perform(step: Exclude<CanvasStep, PublishStep>, about: StepsAbout): Promise<void> {
    const { backend } = this.#options.app
    switch (step.kind) {
      case 'store':
        return this.#options.writer.store(this.#storedResult(step, about))
      case 'return_part':
        return this.#returnPart(step, about)
      case 'call_errback':
        return this.#options.callErrback(step, about)
      case 'save_group':
        return patiently(() => backend.saveGroup(step.groupId, step.result), this.#options)
      case 'set_chord_size':
        return patiently(() => backend.setChordSize(step.groupId, step.size), this.#options)
      case 'grow_chord':
        return patiently(() => backend.growChord(step.groupId, step.members), this.#options)
      case 'end_chord':
        return patiently(() => backend.endChord(step.groupId, step.outcome), this.#options)
    }
  }

  async #publish(steps: readonly PublishStep[], { call }: StepsAbout): Promise<void> {
    const { app, clock, logger } = this.#options
    const messages = steps.map((step) => app.messageOf(step, clock.now()))
    const reports = await Promise.all(messages.map((message) => this.#deliver(message, call.id)))
    for (const [index, report] of reports.entries()) {
      if (report === 'abandoned') throw new Abandoned()
      if (report === 'unroutable')
        logger.error(
          { task_id: call.id, published: steps[index]?.call.task, queue: messages[index]?.routingKey },
          'what follows a task has no queue; it is lost',
        )
    }
  }

  /** A queue that does not exist yet is made, as Celery does (`task_create_missing_queues`). */
  async #deliver(given: OutgoingMessage, taskId: string): Promise<'confirmed' | 'unroutable' | 'abandoned'> {
    const { publisher, broker, delays } = this.#options
    const about = { task_id: taskId }
    const message = await patiently(() => delays.prepared(given), this.#options)
    const report = await publisher.deliver(message, about)
    if (report !== 'unroutable' || message.exchange !== '') return report
    await broker.declare({ queues: [{ name: message.routingKey, type: 'classic' }] })
    return publisher.deliver(message, about)
  }

  #storedResult(step: StoreStep, { call, queue }: StepsAbout): StoredResult {
    const { app, clock, nodeName } = this.#options
    return {
      replyTo: step.replyTo,
      meta: {
        task_id: step.taskId,
        status: step.state,
        result: step.result,
        traceback: step.traceback,
        children: step.children,
        date_done: new Date(clock.now()).toISOString().replace('Z', '+00:00'),
        group_id: step.groupId,
        parent_id: step.parentId,
        ...(app.resultExtended === true && step.taskId === call.id ? extended(call, nodeName, queue) : {}),
      },
    }
  }

  async #returnPart(step: Extract<CanvasStep, { kind: 'return_part' }>, about: StepsAbout): Promise<void> {
    const { app, clock, abandoned, logger } = this.#options
    const { part, body } = step
    if (!app.backend.hasChords) {
      logger.error({ task_id: part.taskId, backend: app.backend.name }, 'this result backend has no chords')
      return
    }
    const { groupId } = part
    try {
      for (;;) {
        const progress = await patiently(() => app.backend.addChordPart(part), this.#options)
        if (progress.kind === 'waiting' || progress.kind === 'ended') return
        if (progress.kind === 'claimed') {
          await pause(progress.retryAfterMs, clock, abandoned)
          continue
        }
        const header = await patiently(() => app.backend.findGroup(groupId), this.#options)
        return await this.completeChord({ groupId, parts: progress.parts, body, header }, about)
      }
    } catch (error) {
      // What another member has left cannot be read: this one has not failed for it.
      if (!isAppError(error) || error.code !== 'BROKER_MESSAGE_MALFORMED') throw error
      await this.#failChord({ groupId, body }, error, about)
    }
  }

  /** Whether this worker calls an errback itself. */
  readonly isInline = (errback: SignatureDict): boolean =>
    this.#options.app.tasks.find(errback.task)?.takesFailure === true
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
