/** Tables for the reference and the tests, derived from the declarations. This module loads every command and schema. */
import { commandsOf } from './command-tree.ts'
import { CliCommand } from './define-command.ts'
import type { Io } from './io.ts'
import { resolveOutput, type JsonOutput } from './json-output.ts'
import { buildProgram } from './program.ts'

/** The help group and the examples of each command. */
export const commandHelp: Record<string, { readonly group: string; readonly examples: readonly string[] }> =
  {}

/**
 * The `--json` output of each command, also with each option or argument that changes the shape. It is the contract
 * for programs, and a test holds the commands to it on a running platform.
 */
export const jsonOutputs: Record<string, JsonOutput> = {}

const silentIo: Io = {
  out: () => {},
  err: () => {},
  drained: () => Promise.resolve(),
  paint: (_style, text) => text,
  isTty: false,
  columns: 100,
  rows: 40,
}
const program = await buildProgram({
  io: silentIo,
  signal: () => AbortSignal.abort(),
  end: () => {},
  defer: () => {},
})
for (const top of program.commands)
  for (const [name, command] of [[top.name(), top] as const, ...commandsOf(top, `${top.name()} `)]) {
    if (!(command instanceof CliCommand)) throw new Error(`declare celeriac ${name} with defineCommand`)
    commandHelp[name] = { group: top.helpGroup(), examples: command.exampleLines }
    const { json, jsonLines } = command.traits
    if (json !== undefined) jsonOutputs[name] = resolveOutput('document', json, command.jsonNoteText)
    if (jsonLines !== undefined) jsonOutputs[name] = resolveOutput('lines', jsonLines, command.jsonNoteText)
    for (const { trigger, schema, note } of command.jsonVariants)
      jsonOutputs[`${name} ${trigger}`] = resolveOutput('document', schema, note)
  }
