import { createBroker, isRedisUrl } from '@celeriac/broker'
import { sleep, systemClock } from '@celeriac/runtime'
import { TaskError, TaskRevokedError, type AsyncResult, type OpenResultStore } from '@celeriac/tasks'
import { InvalidArgumentError } from 'commander'
import { printJson, printResult, type AddCommands, type Cli } from '../../cli.ts'
import { CliFault } from '../../cli-fault.ts'
import { callConfigSchema, requireBrokerUrl } from '../../broker-config.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { argsOf, callOptionsOf, fitToSerializer, type CallFlags } from '../../tasks/call-arguments.ts'
import { plainJson } from '../../tasks/plain-json.ts'
import { secondsOption } from '../../tasks/target-options.ts'
import { withApp } from '../../tasks/task-app.ts'
import { listenForEnd, whyItWaits, withBroker, type TaskEnd } from '../../tasks/task-end.ts'

interface Flags extends CallFlags {
  /** True: for as long as it takes. */
  readonly wait?: number | true
  readonly json?: boolean
}

/** After this time it is said what the command waits for. */
const silenceMs = 4_000
/** For the reason of a failure, from the other way. */
const explanationMs = 1_000

const priorityOption = (text: string): number => {
  const value = Number(text)
  if (Number.isInteger(value) && value >= 0 && value <= 255) return value
  throw new InvalidArgumentError('expected a whole number from 0 to 255')
}

/** Loaded when it is needed: most calls need no database. */
const openResultStore: OpenResultStore = async (options) =>
  (await import('@celeriac/store/task-results')).createPgTaskResultStore(options)

export const callCommand: AddCommands = (program, cli) => {
  defineCommand(program, 'call', { group: 'Tasks', json: 'called' })
    .description('call a task by name; --wait prints its result, with exit code 1 if it fails')
    .firstScreen(10, 'call a task by name')
    .synonyms('send', 'enqueue', 'delay')
    .commonOptions('--args', '--kwargs', '--wait', '--queue', '--countdown', '--broker-url')
    .examples(
      "celeriac call tasks.add '[2, 3]' --wait",
      `celeriac call shop.pay --kwargs '{"to": "ann"}' --countdown 60 -Q payments`,
    )
    .jsonWith('--wait', 'calledResult', 'Also printed when the task fails (exit code 1).')
    .settings(callConfigSchema)
    .argument('<task>', 'name of the task')
    .argument('[args]', 'positional arguments as a JSON array; same as --args')
    .option('--args <json>', 'positional arguments as a JSON array')
    .option('--kwargs <json>', 'keyword arguments as a JSON object')
    .option('-Q, --queue <queue>', 'queue to send to (default: celery, with the prefix)')
    .option('--exchange <exchange>', 'exchange to publish to, with --routing-key, instead of a queue')
    .option('--routing-key <key>', 'with --exchange')
    .option('--priority <number>', '0 to 255, higher first; on Redis 0 to 9, lower first', priorityOption)
    .option('--countdown <seconds>', 'run the task after this delay', secondsOption)
    .option('--eta <moment>', 'run the task at this time, such as 2026-11-21T08:00:00Z')
    .option('--expires <seconds or moment>', 'discard the task if it has not started by then')
    .option('--task-id <id>', 'task id (default: a new one)')
    .option('--serializer <name>', 'json, msgpack or yaml')
    .option('-w, --wait [seconds]', 'wait for the result, for at most this long', secondsOption)
    .action(async (task: string, listed: string | undefined, flags: Flags) => {
      const { args, kwargs } = fitToSerializer(argsOf(flags, listed), flags)
      const options = callOptionsOf(flags)
      const loaded = await readSettings(callConfigSchema, { ...flags })
      const { queuePrefix, resultBackend } = loaded.config
      const url = requireBrokerUrl(loaded)
      const usualBackend = isRedisUrl(url) ? url : 'rpc://'
      const backend = resultBackend ?? (flags.wait === undefined ? 'disabled://' : usualBackend)
      const settings = { prefix: queuePrefix, backend, openResultStore }
      if (flags.wait !== undefined)
        return withBroker(createBroker, url, queuePrefix, async (broker) => {
          // Without the right to listen, the result backend is the only way.
          const listener = await listenForEnd(broker, queuePrefix).catch(() => null)
          try {
            await withApp({ broker, ...settings }, async (app) => {
              const result = await app.sendTask(task, args, kwargs, { ...options, ...listener?.options })
              const queue = flags.queue ?? `${queuePrefix}celery`
              const tell = (): Promise<string> => whyItWaits(broker, queue, result.id, backend)
              await printEnd(result, listener?.ended ?? null, flags, cli, tell)
            })
          } finally {
            await listener?.stop()
          }
        })
      await withApp({ broker: url, ...settings }, async (app) => {
        const result = await app.sendTask(task, args, kwargs, options)
        printResult(cli.io, flags, { task_id: result.id }, () => result.id)
      })
    })
}

/** The value alone on standard output, so that it can be piped on. */
async function printEnd(
  result: AsyncResult,
  told: Promise<TaskEnd> | null,
  { wait, json }: Flags,
  cli: Cli,
  whyItWaits: () => Promise<string>,
): Promise<void> {
  const { io } = cli
  const cancel = systemClock.after(
    silenceMs,
    () =>
      void whyItWaits().then(
        (text) => io.err(text),
        () => undefined,
      ),
  )
  const { value, error } = await endOf(result, told, wait, cli.signal()).finally(cancel)
  if (error !== null) cli.end('runFailed')
  if (json === true) {
    printJson(io, {
      task_id: result.id,
      status: error === null ? 'SUCCESS' : error instanceof TaskRevokedError ? 'REVOKED' : 'FAILURE',
      result: plainJson(value),
      error:
        error === null
          ? null
          : { type: error.excType, message: error.message, traceback: error.traceback ?? null },
    })
  } else if (error === null) io.out(JSON.stringify(plainJson(value), null, 2))
  else {
    io.err(`${io.paint('red', 'failed')}: ${error.excType}: ${error.message}`)
    if (error.traceback !== null) io.err(error.traceback)
  }
}

/** Whichever way tells it first. One that does not say why the task failed leaves the other a moment. */
async function endOf(
  result: AsyncResult,
  told: Promise<TaskEnd> | null,
  wait: Flags['wait'],
  interrupted: AbortSignal,
): Promise<Pick<TaskEnd, 'value' | 'error'>> {
  const enough = new AbortController()
  const signal = AbortSignal.any([interrupted, enough.signal])
  const stored = result.get({ signal, ...(typeof wait === 'number' ? { timeout: wait } : {}) }).then(
    (value) => ({ value, error: null }),
    (thrown: unknown) => failedEnd(thrown, result, wait),
  )
  // What nobody waits for any more may fail.
  stored.catch(() => undefined)
  try {
    const first = await Promise.race(told === null ? [stored] : [stored, told])
    if (!('isExplained' in first) || first.isExplained) return first
    const patience = sleep(explanationMs, systemClock).then(() => first)
    return await Promise.race([stored, patience])
  } finally {
    enough.abort()
  }
}

function failedEnd(
  thrown: unknown,
  result: AsyncResult,
  wait: Flags['wait'],
): Pick<TaskEnd, 'value' | 'error'> {
  if (thrown instanceof TaskError) return { value: null, error: thrown }
  if (!(thrown instanceof Error) || thrown.name !== 'ResultTimeoutError') throw thrown
  throw new CliFault(
    'runFailed',
    `task ${result.id} did not finish within ${String(wait)} s; it has not been cancelled`,
  )
}
