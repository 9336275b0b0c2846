/** The two levels of help. Only the printed text is shortened: suggestions, completion and the reference see everything. */
import { Help, type Command, type HelpConfiguration, type Option } from 'commander'

/** The part of a command's declaration that shapes its help. */
export interface HelpTraits {
  /** The position in `celeriac --help`, and the line shown there. */
  firstScreen?: { readonly position: number; readonly summary: string }
  commonFlags?: readonly string[]
  synonyms?: readonly string[]
}

type Declared = Command & { readonly helpTraits?: HelpTraits; readonly exampleLines?: readonly string[] }

/** Most commands share these flags, and users set them once, in a context or the environment. */
const sharedFlags: ReadonlySet<string> = new Set([
  '--server',
  '--context',
  '--team',
  '--token',
  '--data-dir',
  '--config',
])

/** Flags of Celery and other tools, with the flags that may be meant. The first that a command has is suggested. */
export const flagSynonyms: ReadonlyMap<string, readonly string[]> = new Map([
  ['-A', ['--import']],
  ['--app', ['--import']],
  ['--include', ['--import']],
  ['-b', ['--broker-url']],
  ['--broker', ['--broker-url']],
  ['-l', ['--log-level']],
  ['--verbose', ['--log-level']],
  ['--hostname', ['--name']],
  ['--host', ['--http-host', '--server']],
  ['--url', ['--server']],
  ['--label', ['--target']],
  ['--output', ['--out']],
  ['--out', ['--output']],
  ['--reload', ['--watch']],
  ['--wait', ['--watch']],
])

/** The declared options in their order, then those that are required or appear in an example, then `--json`. */
function listCommonOptions({ options, helpTraits, exampleLines = [] }: Declared): Option[] {
  const ownFlags = options.map(({ long = '' }) => long).filter((flag) => !sharedFlags.has(flag))
  const last = ['--json', '--help-all']
  const flags = [
    ...(helpTraits?.commonFlags ?? ownFlags),
    ...options.flatMap(({ long = '', mandatory }) => (mandatory ? [long] : [])),
    ...exampleLines.flatMap((line) => line.split(/[ =]/)),
  ].filter((flag) => !last.includes(flag))
  const found = [...flags, ...last].flatMap((flag) =>
    options.filter(({ long, short, hidden }) => !hidden && (long === flag || short === flag)),
  )
  return [...new Set(found)]
}

const firstScreenOf = (command: Declared): HelpTraits['firstScreen'] => command.helpTraits?.firstScreen

const firstScreen: HelpConfiguration = {
  visibleCommands: ({ commands }) =>
    commands
      .filter((command) => firstScreenOf(command) !== undefined)
      .toSorted((a, b) => (firstScreenOf(a)?.position ?? 0) - (firstScreenOf(b)?.position ?? 0)),
  subcommandTerm: (command) => command.name(),
  subcommandDescription: (command) => firstScreenOf(command)?.summary ?? '',
  groupItems: (_all, shown) =>
    new Map([[shown.some((item) => 'flags' in item) ? 'Options:' : 'Common commands:', shown]]),
}

/** Formats the help without its examples. The full help also starts with the common options. */
export function formatHelp(command: Declared, isFull: boolean): string {
  const help = new Help()
  const common = listCommonOptions(command)
  const options = isFull ? [...new Set([...common, ...help.visibleOptions(command)])] : common
  help.visibleOptions = () => options
  help.helpWidth = command.configureOutput().getOutHelpWidth?.() ?? 80
  if (!isFull && command.parent === null) Object.assign(help, firstScreen)
  return help.formatHelp(command, help)
}

/** Replaces Commander's suggestion, which goes by spelling, if the unknown word is a known synonym. */
export function suggestByMeaning(command: Command, message: string): string {
  const [error, kind, word = ''] = /^error: unknown (command|option) '([^'=]*).*/.exec(message) ?? []
  if (error === undefined) return message
  const meant =
    kind === 'command'
      ? command.commands.find((child: Declared) => child.helpTraits?.synonyms?.includes(word))?.name()
      : findFlag(command, word)
  // Celery takes the application before the command, and `worker` never gets here.
  if (command.parent === null && /^(-A|--app)$/.test(word))
    return `${error}\n(Only worker takes ${word}, and its -B replaces beat. Keep celery for status, inspect and the other commands.)`
  return meant === undefined ? message : `${error}\n(Did you mean ${meant}?)`
}

function findFlag({ options }: Command, word: string): string | undefined {
  const meant = flagSynonyms.get(word) ?? []
  return meant.find((flag) => options.some(({ long }) => long === flag))
}
