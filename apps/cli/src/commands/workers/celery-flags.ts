/** The flags of `celery worker`, for `celeriac worker -A`. */
import type { JsonObject } from '@celeriac/core'
import { flagOf } from '@celeriac/runtime/config'
import { InvalidArgumentError, Option } from 'commander'
import { usageFault } from '../../cli-fault.ts'
import { flagSynonyms } from '../../command-help.ts'
import type { CliCommand } from '../../define-command.ts'
import { wholeNumber } from '../options.ts'

type Values = Readonly<Record<string, unknown>>

/** The reference lists these flags, so that the help stays short. */
const asInCelery = 'with -A: as in Celery'

/** Each flag has the name of a keyword of Celery's `Worker`. */
const listWorkerFlags = (): readonly Option[] => [
  new Option('-n, --hostname <name>', 'with -A: node name, as in Celery (default: celery@%h)'),
  new Option('-l, --loglevel <level>', "with -A: level of Python's log (default: WARNING)"),
  new Option('-f, --logfile <file>', "with -A: file of Python's log (default: standard error)"),
  new Option('-X, --exclude-queues <queues>', 'with -A: queues not to consume, separated by commas'),
  new Option('--max-memory-per-child <kib>', 'with -A: KiB that a child may keep').argParser(wholeNumber),
  new Option('-B, --beat', 'with -A: replace celery beat; any number of workers may'),
  new Option('-S, --scheduler <class>', 'with -B: the scheduler class, as in celery beat').hideHelp(),
  new Option('--schedule-filename <name>', 'the same as -s').hideHelp(),
  new Option('-s, --schedule <name>', 'with -B: the file of a scheduler class that keeps one').hideHelp(),
  new Option('-O, --optimization <profile>', 'with -A: no effect').hideHelp(),
  ...['gossip', 'mingle', 'heartbeat'].map((name) => new Option(`--without-${name}`, asInCelery).hideHelp()),
  new Option('-I, --include <modules>', asInCelery).argParser((text) => text.split(',')).hideHelp(),
  new Option('--heartbeat-interval <seconds>', asInCelery).argParser(wholeNumber).hideHelp(),
  new Option('--statedb <file>', asInCelery).hideHelp(),
  ...['--purge', '--discard', '--disable-prefetch', '--events', '-C, --no-color', '-q, --quiet'].map(
    (flags) => new Option(flags, asInCelery).hideHelp(),
  ),
]

/** Celery's command passes these on in the environment. */
const variableFlags = {
  '-b, --broker <url>': 'CELERY_BROKER_URL',
  '--result-backend <url>': 'CELERY_RESULT_BACKEND',
  '--loader <class>': 'CELERY_LOADER',
  '--config-module <module>': 'CELERY_CONFIG_MODULE',
  '--skip-checks': 'CELERY_SKIP_CHECKS',
}

const listCeleryFlags = (): readonly Option[] => [
  ...listWorkerFlags(),
  new Option('--dry-run', 'with -A: name everything that would stop the start, and consume nothing'),
  ...Object.keys(variableFlags).map((flags) => new Option(flags, asInCelery).hideHelp()),
  ...['--workdir <folder>', '--uid <user>', '--gid <group>', '--pidfile <file>', '-D, --detach'].map(
    (flags) => new Option(flags, asInCelery).hideHelp(),
  ),
  new Option('--umask <mask>', asInCelery).argParser(parseMask).hideHelp(),
]

/** As in Celery, a leading zero means octal. */
function parseMask(text: string): number {
  if (!/^(0o?[0-7]+|\d+)$/.test(text)) throw new InvalidArgumentError('write it as 022')
  return text.startsWith('0') ? Number.parseInt(text.replace('o', ''), 8) : Number(text)
}

/** Celery takes more values for these than the settings of the same name: fractions, 0, and thousands of greenlets. */
const numberFlags = ['concurrency', 'prefetchMultiplier', 'timeLimit', 'softTimeLimit', 'maxTasksPerChild']

/** Gives the flags that Celeriac's own settings read. The pool is one of Celery's. */
export const withoutCeleryValues = (flags: Values): Values => ({
  ...flags,
  ...Object.fromEntries(['pool', ...numberFlags].map((name) => [name, undefined])),
})

/** A setting that is given overrides the application's. These have the name of its keyword, or of the one after the colon. */
const sharedSettings =
  `queues concurrency taskEvents prefetchMultiplier timeLimit softTimeLimit maxTasksPerChild
  name:hostname maxTasksPerTaskChild:maxTasksPerChild`.split(/\s+/)

const refusedFlags = [
  [['import', 'executor'], 'start another worker for that'],
  [['brokerUrl', 'amqpUrl'], 'the application names its broker; set CELERY_BROKER_URL, or use -b'],
  [['maxMemoryPerChildMib', 'maxMemoryPerTaskChildMib'], 'use --max-memory-per-child, in KiB'],
  [['detach'], 'let a service manager keep the worker, or start it with nohup'],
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
  const isGiven = (option: Option): boolean =>
    (flags[option.attributeName()] ?? option.negate) !== option.negate
  const stray = app === null ? listCeleryFlags().find(isGiven) : undefined
  const meant = flagSynonyms.get(stray?.long ?? '')?.map((flag) => `, or use ${flag}`) ?? []
  if (stray !== undefined)
    throw usageFault(`${stray.long} needs a Celery application; name it with -A${meant.join('')}`)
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
  const { scheduleFilename, discard, events, color, quiet: _quiet, ...others } = flags
  for (const option of listWorkerFlags()) add(option.attributeName(), others[option.attributeName()])
  for (const name of numberFlags) add(name, toNumber(name, flags[name] as string | undefined))
  for (const [name = '', keyword = name] of sharedSettings.map((each) => each.split(':')))
    if (origins[name] !== 'default') add(keyword, config[name])
  const aliases = { schedule: scheduleFilename, purge: discard, taskEvents: events }
  for (const [name, value] of Object.entries(aliases)) add(name, value)
  if (color === false) add('noColor', true)
  add('dryRun', flags['dryRun'])
  return { ...given, pool_cls: flags['pool'] } as JsonObject
}

function toNumber(name: string, text: string | undefined): number | string | undefined {
  if (text === undefined || (name === 'concurrency' && text === 'auto')) return text
  if ((/limit$/i.test(name) ? /^\d*\.?\d+$/ : /^\d+$/).test(text)) return Number(text)
  throw usageFault(`${flagOf(name)} needs a number, and ${text} is none`)
}

export function toCeleryVariables(flags: Values): Record<string, string> {
  const entries = Object.entries(variableFlags).flatMap(([flag, variable]) => {
    const value = flags[new Option(flag).attributeName()] as string | true | undefined
    return value === undefined ? [] : [[variable, String(value)] as const]
  })
  return Object.fromEntries(entries)
}
