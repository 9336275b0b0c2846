/** Entry of a child process or thread of a pool: loads the modules with the tasks, then runs one handler at a time. */
import process from 'node:process'
import { parentPort } from 'node:worker_threads'
import { NotRegistered, wordsOf } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import { activeTracer, startChildTracing } from '@celeriac/runtime'
import { startWatchdog } from '@celeriac/runtime/threads'
import { containHandlerErrors, type RunningHandler } from '../plain/app/current-task.ts'
import { failureOf, runHandler, type HandlerOutcome } from '../plain/handler-outcome.ts'
import { loadTaskApp } from '../plain/app/load-task-app.ts'
import type { TaskApp } from '../plain/app/task-app.ts'
import type { TaskLogger } from '../plain/app/task-context.ts'
import {
  decodeFrame,
  encodeFrame,
  type ChildRequest,
  type FromChild,
  type HostReply,
  type ToChild,
} from './child-protocol.ts'
import { abortReason, jobContext } from './job-context.ts'
import { JobSignal } from './job-signal.ts'
import type { JobHost } from './task-pool.ts'
import { inheritTsx } from './thread-loader.ts'

const send = (frame: FromChild): void => {
  const text = encodeFrame(frame)
  if (parentPort === null) process.send?.(text)
  else parentPort.postMessage(text)
}

interface Asked {
  readonly resolve: (result: HostReply) => void
  readonly reject: (error: Error) => void
}

let app: TaskApp | null = null
let asks = 0
const asked = new Map<number, Asked>()
const running = new Map<number, JobSignal>()

function onFrame(frame: ToChild): void {
  switch (frame.kind) {
    case 'load':
      return void load(frame)
    case 'run':
      return void (activeTracer()?.resume(frame.trace ?? {}, () => run(frame)) ?? run(frame))
    case 'abort':
      return running.get(frame.job)?.abort(abortReason('soft_time_limit'))
    case 'reply':
      asked.get(frame.ask)?.resolve(frame.result)
      return void asked.delete(frame.ask)
    case 'refusal':
      asked.get(frame.ask)?.reject(new AppError('TASK_CANVAS_INVALID', frame.message))
      return void asked.delete(frame.ask)
  }
}

async function load({ modules, relaysSpans }: Extract<ToChild, { kind: 'load' }>): Promise<void> {
  try {
    if (relaysSpans) await startChildTracing((span) => send({ kind: 'span', span: JSON.stringify(span) }))
    await inheritTsx()
    app = await loadTaskApp(modules)
    await app.hooks?.start({ name: null })
    send({ kind: 'ready' })
  } catch (error) {
    send({ kind: 'broken', message: wordsOf(error) })
  }
}

async function run({ job, request }: Extract<ToChild, { kind: 'run' }>): Promise<void> {
  const aborter = new JobSignal()
  running.set(job, aborter)
  const task = app?.tasks.find(request.task) ?? null
  const handler: RunningHandler | null = task && { task, context: jobContext(request, hostOf(job), aborter) }
  const outcome: HandlerOutcome =
    handler === null
      ? { kind: 'failed', failure: failureOf(new NotRegistered([request.task])) }
      : await runHandler(handler, aborter)
  if (handler !== null) handler.isDetached = true
  running.delete(job)
  const rssBytes = process.memoryUsage.rss()
  try {
    send({ kind: 'end', job, outcome, rssBytes })
  } catch (error) {
    // The value cannot be written: that is how the task ends.
    send({ kind: 'end', job, outcome: { kind: 'failed', failure: failureOf(error) }, rssBytes })
  }
}

const hostOf = (job: number): JobHost => {
  const ask = <Reply extends HostReply>(what: ChildRequest): Promise<Reply> =>
    new Promise((resolve, reject) => {
      const id = ++asks
      send({ kind: 'ask', ask: id, job, what })
      asked.set(id, { resolve: resolve as Asked['resolve'], reject })
    })
  return {
    logger: loggerOf(job),
    askJournal: (request) => ask({ kind: 'journal', request }),
    updateState: async (state, meta) => void (await ask({ kind: 'state', state, meta })),
    apply: (signature, options) => ask({ kind: 'apply', signature, options }),
    addToChord: (signature) => ask({ kind: 'add_to_chord', signature }),
  }
}

function loggerOf(job: number): TaskLogger {
  const at =
    (level: 'debug' | 'info' | 'warn' | 'error') =>
    (fields: object, message: string): void =>
      send({ kind: 'log', job, level, fields: fieldsText(fields), message })
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

function fieldsText(fields: object): string {
  try {
    return JSON.stringify(fields, (_, value: unknown) =>
      value instanceof Error ? { message: value.message, stack: value.stack } : value,
    )
  } catch {
    return '{}'
  }
}

containHandlerErrors()
if (parentPort === null) {
  process.on('message', (text) => onFrame(decodeFrame(String(text))))
  // The worker is gone: nobody waits for what runs here.
  process.once('disconnect', () => process.exit(0))
  // A child that only computes never sees its channel close.
  startWatchdog({ intervalMs: 1_000 })
  // The worker decides when its children end: a signal to the whole group is meant for it.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']) process.on(signal, () => undefined)
} else {
  parentPort.on('message', (text) => onFrame(decodeFrame(String(text))))
}
