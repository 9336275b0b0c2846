import {
  hasNone,
  nodeFromDict,
  nodeToDict,
  type Node,
  type SignatureDict,
  type SignatureOptions,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { AppError, messageOf } from '@celeriac/core'
import { callSettings } from '../canvas/call-settings.ts'
import type { WorkerHooks, WorkerInfo } from '../worker/plain/app/task-app.ts'
import { dictOf, Replaced, type TaskContext, type TaskRequest } from '../worker/plain/app/task-context.ts'

/** A call on its way out. */
export interface OutgoingCall {
  /** A canvas is one call, named `celery.chain`, `celery.group` or `celery.chord`. */
  readonly task: string
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  /** Under Celery's names. */
  readonly options: SignatureOptions
  /** Headers added here reach every task of the call, callbacks included. A call's own header takes precedence. */
  readonly headers: Record<string, TaskValue>
  /** The running task that makes the call. */
  readonly parent: TaskRequest | null
}

/** A run of a handler. */
export interface TaskInvocation {
  readonly task: string
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  readonly context: TaskContext
}

/** The middleware that is added first is the outermost. */
export interface Middleware {
  /** Wraps each call. `next` sends it. Throw to refuse it. */
  call?(call: OutgoingCall, next: () => Promise<void>): unknown
  /** Wraps each run, in the handler's process. Return a value to replace the result, or nothing to keep the outcome. */
  run?(invocation: TaskInvocation, next: () => Promise<unknown>): unknown
  /** Runs before a worker, or a child of its pool, takes its first task. An error stops the start. */
  onWorkerStart?(worker: WorkerInfo): unknown
  /** Runs after the worker's last task, in reverse order. Children of its pool are killed without it. */
  onWorkerStop?(worker: WorkerInfo): unknown
}

const hookNames = ['call', 'run', 'onWorkerStart', 'onWorkerStop'] as const

type Send<Result> = (signature: SignatureDict, options: SignatureOptions) => Promise<Result>
type Run = (context: TaskContext) => unknown

export class MiddlewareStack {
  /** Callers look at these first, so that an application without middleware pays nothing. */
  wrapsCalls = false
  wrapsRuns = false
  readonly #all: Middleware[] = []

  /** @throws AppError CONFIG_INVALID */
  add(middleware: Middleware): void {
    const problems = findProblems(middleware)
    if (problems.length > 0)
      throw new AppError('CONFIG_INVALID', `the middleware is invalid: ${problems.join('; ')}`, {
        details: { problems },
      })
    this.#all.push(middleware)
    this.wrapsCalls ||= middleware.call !== undefined
    // A handler can also call through its context.
    this.wrapsRuns ||= this.wrapsCalls || middleware.run !== undefined
  }

  async call<Result>(
    signature: SignatureDict,
    options: SignatureOptions,
    parent: TaskRequest | null,
    send: Send<Result>,
  ): Promise<Result> {
    const { task, args, kwargs } = signature
    const headers: Record<string, TaskValue> = {}
    const call = { task, args, kwargs, options: { ...signature.options, ...options }, headers, parent }
    const from = async (index: number): Promise<Result> => {
      const middleware = this.#all[index]
      if (middleware === undefined)
        return hasNone(headers)
          ? send(signature, options)
          : send(addToSignature(signature, headers), addToOptions(options, headers, Boolean(options.headers)))
      if (middleware.call === undefined) return from(index + 1)
      const inner = new Continuation(() => from(index + 1))
      await middleware.call(call, inner.next as () => Promise<void>)
      if (inner.outcome !== null) return inner.outcome
      throw new AppError(
        'CONFIG_INVALID',
        'a call middleware returned without calling next(); nothing was sent',
        {
          details: { task },
        },
      )
    }
    return from(0)
  }

  run({ task, args, kwargs, context: given }: TaskInvocation, run: Run): Promise<unknown> {
    const context = this.wrapsCalls ? this.#wrapContext(given) : given
    const invocation = { task, args, kwargs, context }
    const from = async (index: number): Promise<unknown> => {
      const middleware = this.#all[index]
      if (middleware === undefined) return this.#runHandler(run, context)
      if (middleware.run === undefined) return from(index + 1)
      const inner = new Continuation(() => from(index + 1))
      const value = await middleware.run(invocation, inner.next)
      return value === undefined ? inner.outcome : value
    }
    return from(0)
  }

  /** Makes the hooks of one worker. Only the middleware that has started is stopped. */
  createHooks(): WorkerHooks {
    const started: Middleware[] = []
    return {
      start: async (worker) => {
        for (const middleware of this.#all) {
          try {
            await middleware.onWorkerStart?.(worker)
          } catch (cause) {
            throw new AppError('CONFIG_INVALID', `onWorkerStart failed: ${messageOf(cause)}`, { cause })
          }
          started.push(middleware)
        }
      },
      stop: async (worker, logger) => {
        for (const middleware of started.splice(0).toReversed()) {
          try {
            await middleware.onWorkerStop?.(worker)
          } catch (err) {
            logger.error({ err }, 'onWorkerStop failed')
          }
        }
      },
    }
  }

  /** A replacement is a call too, but the worker sends it only after the handler has ended. */
  async #runHandler(run: Run, context: TaskContext): Promise<unknown> {
    try {
      return await run(context)
    } catch (thrown) {
      if (!this.wrapsCalls || !(thrown instanceof Replaced)) throw thrown
      throw new Replaced(await this.call(thrown.signature, {}, context.request, async (wrapped) => wrapped))
    }
  }

  #wrapContext(context: TaskContext): TaskContext {
    const { request } = context
    return {
      ...context,
      apply: (signature, options = {}) =>
        this.call(dictOf(signature), callSettings(options), request, (...call) => context.apply(...call)),
      addToChord: (signature) =>
        this.call(dictOf(signature), {}, request, (dict) => context.addToChord(dict)),
    }
  }
}

/** Remembers the outcome of `next`, so that it still counts if a middleware forgets to await or return it. */
class Continuation<Result> {
  outcome: Promise<Result> | null = null
  readonly next: () => Promise<Result>

  constructor(proceed: () => Promise<Result>) {
    this.next = () => {
      this.outcome = proceed()
      this.outcome.catch(() => {})
      return this.outcome
    }
  }
}

function findProblems(middleware: unknown): string[] {
  const expected = `an object with any of ${hookNames.join(', ')}`
  if (typeof middleware !== 'object' || middleware === null) return [`expected ${expected}`]
  const given = middleware as Readonly<Record<string, unknown>>
  // An instance of a class may have fields of its own.
  const keys = Object.getPrototypeOf(given) === Object.prototype ? Object.keys(given) : []
  const known = hookNames.filter((name) => given[name] !== undefined)
  return [
    ...keys
      .filter((key) => typeof given[key] === 'function' && !hookNames.some((name) => name === key))
      .map((key) => `${key} is not one of ${hookNames.join(', ')}`),
    ...known.filter((name) => typeof given[name] !== 'function').map((name) => `${name} is not a function`),
    ...(known.length === 0 ? [`expected ${expected}`] : []),
  ]
}

const addToSignature = (signature: SignatureDict, headers: TaskObject): SignatureDict =>
  nodeToDict(addToNode(nodeFromDict(signature), headers))

function addToNode(node: Node, headers: TaskObject): Node {
  const add = (inner: Node): Node => addToNode(inner, headers)
  // Headers of a canvas replace those of its tasks, so they need the new ones too.
  const options = addToOptions(node.options, headers, node.kind === 'task' || Boolean(node.options.headers))
  switch (node.kind) {
    case 'task':
      return { ...node, options }
    case 'chain':
      return { ...node, options, steps: node.steps.map(add) }
    case 'group':
      return { ...node, options, members: node.members.map(add) }
    case 'chord': {
      const header = 'kind' in node.header ? (add(node.header) as typeof node.header) : node.header.map(add)
      return { ...node, options, header, body: add(node.body) }
    }
  }
}

function addToOptions(options: SignatureOptions, headers: TaskObject, hasOwn: boolean): SignatureOptions {
  const added: Record<string, TaskValue> = { ...options }
  if (hasOwn) added['headers'] = { ...headers, ...options.headers }
  for (const name of ['link', 'link_error'] as const) {
    const linked = options[name]
    if (linked) added[name] = [linked].flat().map((each) => addToSignature(each, headers))
  }
  return added
}
