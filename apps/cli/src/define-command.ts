import type { ConfigSchema } from '@celeriac/runtime/config'
import { Command, type ErrorOptions } from 'commander'
import { formatHelp, suggestByMeaning, type HelpTraits } from './command-help.ts'
import { clientConfigSchema } from './config.ts'
import type { SchemaName } from './json-output.ts'
import { SettingOption } from './setting-options.ts'

export interface CommandTraits {
  /** It works, but the help leaves it out, because another command has taken its place. */
  readonly hidden?: boolean
  /** The heading in `celeriac --help-all`. A subcommand is in the group of its parent. */
  readonly group?: 'Services' | 'Runs' | 'Data and models' | 'Fleet' | 'Accounts' | 'Tasks' | 'Maintenance'
  /** The schema of the document that `--json` prints. It is given by name, so that the command does not load it. */
  readonly json?: SchemaName
  /** The schema of each line, if `--json` prints JSON lines. */
  readonly jsonLines?: SchemaName
}

/** A command that also holds its examples and its JSON output. `command-tables.ts` collects them. */
export class CliCommand extends Command {
  traits: CommandTraits = {}
  exampleLines: readonly string[] = []
  jsonNoteText: string | undefined
  readonly jsonVariants: { trigger: string; schema: SchemaName; note: string | undefined }[] = []
  readonly helpTraits: HelpTraits = {}
  showsFullHelp = false

  constructor(name: string) {
    super(name)
    this.option('--help-all', 'show the full help').on('option:help-all', () => {
      this.showsFullHelp = true
      this.help()
    })
  }

  /** Lists the command in `celeriac --help`, which has room for about ten. */
  firstScreen(position: number, summary: string): this {
    this.helpTraits.firstScreen = { position, summary }
    return this
  }

  /** Limits `--help` to these options, the required ones and those in the examples. `--help-all` has the rest. */
  commonOptions(...flags: readonly string[]): this {
    this.helpTraits.commonFlags = flags
    return this
  }

  /** Names that other tools use for this command. They are not accepted, but the error suggests this command. */
  synonyms(...names: readonly string[]): this {
    this.helpTraits.synonyms = names
    return this
  }

  override helpInformation(): string {
    return formatHelp(this, this.showsFullHelp)
  }

  override error(message: string, options?: ErrorOptions): never {
    return super.error(suggestByMeaning(this, message), options)
  }

  /** Command lines that work as they stand, once their ids and files exist. */
  examples(...lines: readonly string[]): this {
    this.exampleLines = lines
    return this.addHelpText('after', `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`)
  }

  /** Adds a remark to the reference of the JSON output. */
  jsonNote(note: string): this {
    this.jsonNoteText = note
    return this
  }

  /** Declares the document that `--json` prints with an option or argument, such as `--watch` or `<folder>`. */
  jsonWith(trigger: string, schema: SchemaName, note?: string): this {
    this.jsonVariants.push({ trigger, schema, note })
    return this
  }

  /** One option per setting of the schema, so that every setting can be given as a flag. */
  settings(schema: ConfigSchema): this {
    for (const [name, setting] of Object.entries(schema)) this.addOption(new SettingOption(name, setting))
    return this.option('--config <file>', 'configuration file, JSON (CELERIAC_CONFIG)')
  }
}

/** Adds a command to its parent. The command takes `--json` if it declares an output. */
export function defineCommand(parent: Command, name: string, traits: CommandTraits = {}): CliCommand {
  const command = new CliCommand(name).copyInheritedSettings(parent)
  command.traits = traits
  if (traits.group !== undefined) command.helpGroup(`${traits.group}:`)
  if ((traits.json ?? traits.jsonLines) !== undefined)
    command.option('--json', 'machine-readable output: see docs/reference/json-output.md')
  parent.addCommand(command, { hidden: traits.hidden === true })
  return command
}

/** Adds a command that talks to a server, with the options that choose the server. */
export const defineClientCommand = (parent: Command, name: string, traits: CommandTraits): CliCommand =>
  defineCommand(parent, name, traits).settings(clientConfigSchema)

export const exampleId = '01a1fc1c-c625-74b9-83de-9685714d747d'
