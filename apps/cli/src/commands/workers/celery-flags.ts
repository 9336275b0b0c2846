/** The flags of `celery worker`, for `celeriac worker -A`. */
import type { JsonObject } from '@celeriac/core'
import { flagOf, type LoadedConfig } from '@celeriac/runtime/config'
import type { workerConfigSchema } from '@celeriac/worker/config'
import { Option } from 'commander'
import { usageFault } from '../../cli-fault.ts'
import type { CliCommand } from '../../define-command.ts'
import { wholeNumber } from '../options.ts'

type Flags = Readonly<Record<string, unknown>>
type Loaded = LoadedConfig<Omit<typeof workerConfigSchema, 'amqpUrl'>>

/** Each flag with the keyword of Celery's `Worker` that it sets. */
const listCeleryFlags = (): readonly (readonly [Option, string | null])[] => [
  [
    new Option(
      '-n, --hostname <name>',
      'with -A: node name, which may hold %h, %n and %d (default: celery@%h)',
    ),
    'hostname',
  ],
  [new Option('-l, --loglevel <level>', "with -A: level of Python's log (default: WARNING)"), 'loglevel'],
  [new Option('-f, --logfile <file>', "with -A: file of Python's log (default: standard error)"), 'logfile'],
  [new Option('--pidfile <file>').hideHelp(), null],
  [
    new Option('-X, --exclude-queues <queues>', 'with -A: queues not to consume, separated by commas'),
    'exclude_queues',
  ],
  [
    new Option('-I, --include <modules>', 'with -A: further Python modules to import, separated by commas'),
    'include',
  ],
  [
    new Option(
      '--max-memory-per-child <kib>',
      'with -A: replace a child that holds more KiB after a task',
    ).argParser(wholeNumber),
    'max_memory_per_child',
  ],
  // These ask for what this worker does anyway.
  [new Option('-O, --optimization <profile>').choices(['default', 'fair']).hideHelp(), null],
  [new Option('--without-gossip').hideHelp(), null],
  [new Option('--without-mingle').hideHelp(), null],
  [new Option('--without-heartbeat').hideHelp(), null],
]

/** The settings that both workers have, with their keywords. Only a given one overrides the application's. */
const sharedSettings = {
  queues: 'queues',
  concurrency: 'concurrency',
  name: 'hostname',
  taskEvents: 'task_events',
  prefetchMultiplier: 'prefetch_multiplier',
  timeLimit: 'time_limit',
  softTimeLimit: 'soft_time_limit',
  maxTasksPerChild: 'max_tasks_per_child',
  maxTasksPerTaskChild: 'max_tasks_per_child',
} as const

const refusedFlags = {
  import: 'run TypeScript tasks in another worker',
  executor: 'run operators in another worker',
  brokerUrl: 'the application names its broker; set CELERY_BROKER_URL',
  amqpUrl: 'the application names its broker; set CELERY_BROKER_URL',
  maxMemoryPerChildMib: 'use --max-memory-per-child, in KiB',
  maxMemoryPerTaskChildMib: 'use --max-memory-per-child, in KiB',
  watch: 'use a tool that watches Python files, such as watchfiles',
  pidfile: 'let a service manager keep track of the worker',
}

const ignoredFlags = {
  withoutMingle: 'this worker always asks its peers for revoked ids',
  withoutHeartbeat: 'this worker always sends heartbeats',
}

export function addCeleryFlags(command: CliCommand): CliCommand {
  command.option(
    '-A, --app <app>',
    'run the tasks of this Python Celery application, as `celery -A` names it',
  )
  for (const [option] of listCeleryFlags()) command.addOption(option)
  return command
}

/** Gives the application, or null. Throws a usage fault for a flag that does not fit the kind of worker. */
export function findCeleryApp(flags: Flags): string | null {
  const { app } = flags
  if (typeof app !== 'string') {
    const [stray] = listCeleryFlags().find(([option]) => flags[option.attributeName()] !== undefined) ?? []
    if (stray !== undefined) throw usageFault(`${stray.long} needs a Celery application; name it with -A`)
    return null
  }
  for (const [name, advice] of Object.entries(refusedFlags))
    if (flags[name] !== undefined) throw usageFault(`${flagOf(name)} cannot be combined with -A: ${advice}`)
  return app
}

export const listIgnoredFlags = (flags: Flags): string[] =>
  Object.entries(ignoredFlags).flatMap(([name, why]) =>
    flags[name] ? [`${flagOf(name)} has no effect: ${why}`] : [],
  )

export function toCeleryOptions(flags: Flags, { config, origins }: Loaded): JsonObject {
  const shared = Object.entries(sharedSettings)
    .filter(([name]) => origins[name as keyof typeof sharedSettings] !== 'default')
    .map(([name, keyword]) => [keyword, config[name as keyof typeof sharedSettings]])
  const own = listCeleryFlags().map(([option, keyword]) => [keyword, flags[option.attributeName()]])
  const given = [...shared, ...own, ['pool_cls', flags['pool']]]
  return Object.fromEntries(
    given.filter(([keyword, value]) => keyword !== null && (value ?? null) !== null),
  ) as JsonObject
}
