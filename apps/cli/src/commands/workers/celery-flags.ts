/** The flags of `celery worker`, for `celeriac worker -A`. */
import type { JsonObject } from '@celeriac/core'
import { flagOf } from '@celeriac/runtime/config'
import { Option } from 'commander'
import { usageFault } from '../../cli-fault.ts'
import type { CliCommand } from '../../define-command.ts'
import { wholeNumber } from '../options.ts'

type Values = Readonly<Record<string, unknown>>

/** Each flag has the name of a keyword of Celery's `Worker`. The hidden ones change nothing here. */
const listCeleryFlags = (): readonly Option[] => [
  new Option('-n, --hostname <name>', 'with -A: node name, as in Celery (default: celery@%h)'),
  new Option('-l, --loglevel <level>', "with -A: level of Python's log (default: WARNING)"),
  new Option('-f, --logfile <file>', "with -A: file of Python's log (default: standard error)"),
  new Option('-X, --exclude-queues <queues>', 'with -A: queues not to consume, separated by commas'),
  new Option('--max-memory-per-child <kib>', 'with -A: KiB that a child may keep').argParser(wholeNumber),
  new Option('-B, --beat', "with -A: fire the application's beat_schedule; any number of workers may"),
  new Option('-S, --scheduler <class>', "with -B: refused unless it is Celery's own").hideHelp(),
  new Option('-s, --schedule <name>', 'with -B: no effect').hideHelp(),
  new Option('-O, --optimization <profile>', 'with -A: no effect').hideHelp(),
  ...['gossip', 'mingle', 'heartbeat'].map((name) => new Option(`--without-${name}`, 'no effect').hideHelp()),
]

/** A setting that is given overrides the application's. These have the name of its keyword, or of the one after the colon. */
const sharedSettings =
  `queues concurrency taskEvents prefetchMultiplier timeLimit softTimeLimit maxTasksPerChild
  name:hostname maxTasksPerTaskChild:maxTasksPerChild`.split(/\s+/)

const refusedFlags = [
  [['import', 'executor'], 'start another worker for that'],
  [['brokerUrl', 'amqpUrl'], 'the application names its broker; set CELERY_BROKER_URL'],
  [['maxMemoryPerChildMib', 'maxMemoryPerTaskChildMib'], 'use --max-memory-per-child, in KiB'],
  [['watch'], 'use a tool that watches Python files, such as watchfiles'],
] as const

export function addCeleryFlags(command: CliCommand): CliCommand {
  command.option('-A, --app <app>', 'run the tasks of this Python application, as `celery -A` names it')
  for (const option of listCeleryFlags()) command.addOption(option)
  return command
}

/** Gives the application, or null. Throws a usage fault for a flag that does not fit the kind of worker. */
export function findCeleryApp(flags: Values): string | null {
  const app = (flags['app'] as string | undefined) ?? null
  const stray = listCeleryFlags().find((option) => app === null && option.attributeName() in flags)
  if (stray !== undefined) throw usageFault(`${stray.long} needs a Celery application; name it with -A`)
  for (const [names, advice] of app === null ? [] : refusedFlags)
    for (const name of names)
      if (name in flags) throw usageFault(`${flagOf(name)} cannot be combined with -A: ${advice}`)
  return app
}

/** Gives the keyword arguments of Celery's `Worker`. */
export function toCeleryOptions(flags: Values, config: Values, origins: Values): JsonObject {
  const given: Record<string, unknown> = {}
  const add = (name: string, value: unknown): unknown =>
    (given[flagOf(name).slice(2).replaceAll('-', '_')] ??= value)
  for (const option of listCeleryFlags()) add(option.attributeName(), flags[option.attributeName()])
  for (const [name = '', keyword = name] of sharedSettings.map((each) => each.split(':')))
    if (origins[name] !== 'default') add(keyword, config[name])
  return { ...given, pool_cls: flags['pool'] } as JsonObject
}
