import { inspect } from 'node:util'
import type { TaskObject, TaskValue } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import { newId } from '@celeriac/runtime'
import { z } from 'zod'
import { check, type CeleriacOptions } from '../app/app-options.ts'
import type { CallOptions } from '../app/call-options.ts'
import type { Celeriac } from '../app/celeriac.ts'
import type { InputOf, TaskSchema } from '../app/task-schema.ts'
import type { DelayArguments, Task } from '../app/task.ts'
import { testSeam } from '../app/test-seam.ts'
import { assertKnownOptions } from '../known-options.ts'
import type { TaskContext } from '../worker/plain/app/task-context.ts'
import type { TaskAttempt } from './attempt-log.ts'
import { describeCall, type EnqueuedCall } from './test-broker.ts'
import { reconfigure, startRig, type TestQueueOptions, type TestRig } from './test-rig.ts'

export type { TestQueueOptions }

export interface RunOptions extends CallOptions {
  /** The number of attempts before this one. @default 0 */
  readonly retries?: number
  /** Also aborts the handler's `signal`. */
  readonly signal?: AbortSignal
}

/** Stands in for a task. It gets the arguments as they were sent. */
export type TaskStub = (args: readonly TaskValue[], kwargs: TaskObject, context: TaskContext) => unknown

type Named = string | { readonly name: string }

const optionsSchema = z.strictObject({
  now: z.date().optional(),
  concurrency: z.int().positive().optional(),
  maxAttempts: z.int().positive().optional(),
  timeout: z.number().positive().max(86_400).optional(),
  schedules: z.boolean().optional(),
  hooks: z.boolean().optional(),
  logger: z.unknown().optional(),
})
const secondsSchema = z.number().nonnegative()

/** Each application's own options, and its latest test queue. */
const tested = new WeakMap<Celeriac, { readonly original: CeleriacOptions; queue?: TestQueue }>()

/**
 * Moves the application to a broker and a result backend in memory, with a clock that only the test moves. The application's
 * previous test queue is stopped. The application cannot reach its own servers until `restore`.
 * @throws AppError CONFIG_INVALID
 */
export async function createTestQueue(app: Celeriac, options: TestQueueOptions = {}): Promise<TestQueue> {
  if (typeof (app as Partial<Celeriac> | undefined)?.[testSeam] !== 'function')
    throw new AppError('CONFIG_INVALID', 'createTestQueue takes a Celeriac application')
  check(optionsSchema, options, 'the options of the test queue are invalid')
  const state = tested.get(app) ?? { original: app[testSeam]().options }
  tested.set(app, state)
  await state.queue?.stop()
  const queue: TestQueue = new TestQueue(app, await startRig(app, state.original, options), async () => {
    if (state.queue === queue) await reconfigure(app, state.original, null)
  })
  return (state.queue = queue)
}

/** Holds an application's calls until the test runs them. All times are seconds. */
export class TestQueue {
  readonly #app: Celeriac
  readonly #rig: TestRig
  readonly #restore: () => Promise<void>
  #stopping: Promise<void> | null = null

  /** @internal */
  constructor(app: Celeriac, rig: TestRig, restore: () => Promise<void>) {
    this.#app = app
    this.#rig = rig
    this.#restore = restore
  }

  /** The time on the test clock. */
  get now(): Date {
    return new Date(this.#rig.clock.now())
  }

  /** Lists the calls that have not started, of one task or of all, in the order in which they are due. */
  enqueued(task?: Named): readonly EnqueuedCall[] {
    const { broker, clock, worker } = this.#rig
    const inWorker = worker.held.all().filter(({ isWaiting }) => isWaiting)
    return [
      ...inWorker.map(({ call, queue }) => ({ call, queues: [queue], dueAt: clock.now() })),
      ...this.#rig.listLimited(),
      ...broker.held,
    ]
      .toSorted((left, right) => left.dueAt - right.dueAt)
      .flatMap((held) => describeCall(held, clock.now()))
      .filter(({ name }) => task === undefined || name === nameOf(task))
  }

  /** Lists the runs of handlers so far, of one task or of all, in the order in which they started. */
  attempts(task?: Named): readonly TaskAttempt[] {
    return this.#rig.log.attempts.filter(({ name }) => task === undefined || name === nameOf(task))
  }

  /**
   * Calls the task and runs its handler once. Its retry and the calls that it makes stay enqueued. A handler's error is
   * reported in the attempt, not thrown.
   * @throws TypeError, ArgumentsError as `applyAsync`; AppError CONFIG_INVALID if the handler does not run
   */
  async run<Schema extends TaskSchema, Result>(
    task: Task<Schema, Result>,
    input: InputOf<Schema>,
    { retries, signal, taskId = newId(), ...options }: RunOptions = {},
  ): Promise<TaskAttempt<Result>> {
    const { declared, driver, log, worker } = this.#rig
    if (declared.find(task.name) !== task.declaration)
      throw new AppError('CONFIG_INVALID', `${task.name} is not a task of this test queue's application`)
    const given = (task.declaration.isPositional ? input : [input]) as DelayArguments<Schema>
    const { args, kwargs } = task.si(...given).toJSON()
    const further = { ...options.options, ...(retries === undefined ? {} : { retries }) }
    const first = log.attempts.length
    const find = (): TaskAttempt | undefined => log.attempts.slice(first).find(({ id }) => id === taskId)
    await task.applyAsync({ ...options, args, kwargs, taskId, options: further } as never)
    if (signal !== undefined) log.signals.set(taskId, signal)
    await driver.drive(() => ({
      selects: ({ call }) => call.id === taskId && find() === undefined,
      isReached: () => find() !== undefined && !worker.held.all().some(({ id }) => id === taskId),
    }))
    log.signals.delete(taskId)
    const attempt = find()
    if (attempt !== undefined) return attempt as TaskAttempt<Result>
    const { status = 'unknown', result = null } = (await this.#app.result(taskId).meta()) ?? {}
    throw new AppError(
      'CONFIG_INVALID',
      `the handler of ${task.name} did not run: the call expired, was a duplicate, or has no valid limit key ` +
        `(state ${status}, result ${inspect(result, { depth: 3, breakLength: Infinity })})`,
    )
  }

  /**
   * Runs tasks until none is left, and moves the clock over their delays. Calls that have neither a handler nor a stub stay
   * enqueued. Resolves with the attempts, failed ones included.
   * @throws AppError CONFIG_INVALID if the tasks never end
   */
  drain(): Promise<readonly TaskAttempt[]> {
    return this.#rig.driver.drive(() => ({}))
  }

  /**
   * Moves the clock, and runs each task when it is due. With `wait: false`, the clock also moves while handlers are running.
   * @throws AppError CONFIG_INVALID
   */
  async advance(seconds: number, options: { readonly wait?: boolean } = {}): Promise<readonly TaskAttempt[]> {
    check(secondsSchema, seconds, 'advance takes a number of seconds')
    assertKnownOptions('advance', options, ['wait'])
    const { driver, clock } = this.#rig
    const { wait: waitsForHandlers = true } = options
    return driver.drive(() => ({ until: clock.now() + Math.round(seconds * 1_000), waitsForHandlers }))
  }

  /** Waits on the test clock. Use it in stubs and mocks that stand for something slow. Rejects with the signal's reason. */
  async sleep(seconds: number, { signal }: { readonly signal?: AbortSignal } = {}): Promise<void> {
    check(secondsSchema, seconds, 'sleep takes a number of seconds')
    signal?.throwIfAborted()
    const { driver, clock } = this.#rig
    let isPending = true
    driver.noteWait(() => isPending)
    await new Promise<void>((resolve) => {
      const end = (): void => {
        isPending = false
        cancel()
        signal?.removeEventListener('abort', end)
        resolve()
      }
      const cancel = clock.after(seconds * 1_000, end)
      signal?.addEventListener('abort', end)
    })
    signal?.throwIfAborted()
  }

  /** Answers the calls of a task that runs elsewhere, or replaces a handler. Stubs run without middleware or validation. */
  stub(task: Named, run: TaskStub = () => null): void {
    const name = nameOf(task)
    if (typeof run !== 'function')
      throw new AppError('CONFIG_INVALID', `the stub of ${name} must be a function`)
    const { options = {}, takesFailure = false, onFailure } = this.#rig.declared.find(name) ?? {}
    this.#rig.stubs.set(name, { name, options, takesFailure, onFailure, run })
  }

  /** Drops the enqueued calls that were made with this `tx`, and returns their number. */
  rollback(tx: object): number {
    return this.#rig.broker.drop((held) => held.tx !== undefined && held.tx === tx)
  }

  /** Ends running handlers and runs the stop hooks. Later calls of the application are refused. Idempotent. */
  stop(): Promise<void> {
    return (this.#stopping ??= this.#rig.stop())
  }

  /** Stops, and gives the application its own broker and backend back. */
  async restore(): Promise<void> {
    await this.stop()
    await this.#restore()
  }
}

const nameOf = (task: Named): string => (typeof task === 'string' ? task : task.name)
