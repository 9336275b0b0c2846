import { ApiError } from '@celeriac/client'
import { CommanderError, type Command } from 'commander'
import { putWorkerFirst } from './celery-order.ts'
import { checkPathOptions } from './check-paths.ts'
import type { AddCommands, Cli } from './cli.ts'
import { CliFault, toFault } from './cli-fault.ts'
import { clientCommands, findClientCommands } from './client-commands.ts'
import { CliCommand } from './define-command.ts'
import { exitCodeHelp, exitCodes, type ExitReason } from './exit-codes.ts'
import type { Io } from './io.ts'
import { legibleIo } from './output/legible.ts'
import { problemLines, rowProblemLines } from './output/problem-lines.ts'
import { cliVersion } from './version.ts'

export interface Interrupt {
  readonly signal: () => AbortSignal
  readonly isInterrupted: () => boolean
}

export type BuildProgram = (cli: Cli, args: readonly string[]) => Promise<Command>

/** Runs one command line (without node and script) and gives its exit code. Never throws. */
export async function runCommandLine(
  given: readonly string[],
  context: { readonly io: Io; readonly interrupt: Interrupt },
  build: BuildProgram = buildProgram,
): Promise<number> {
  const { interrupt } = context
  const args = putWorkerFirst(given)
  const io = legibleIo(context.io)
  let reason: ExitReason = 'ok'
  const cleanUps: (() => Promise<unknown>)[] = []
  const cli: Cli = {
    io,
    defer: (cleanUp) => void cleanUps.push(cleanUp),
    signal: interrupt.signal,
    end: (verdict) => {
      reason = verdict
    },
  }
  try {
    const program = await build(cli, args)
    await program.parseAsync(args, { from: 'user' })
    return exitCodes[reason].code
  } catch (thrown) {
    if (interrupt.isInterrupted()) {
      const isKnown = thrown instanceof CliFault || thrown instanceof ApiError
      const { message, hint } = isKnown ? toFault(thrown) : { message: 'interrupted', hint: null }
      for (const line of [message, hint]) if (line !== null) io.err(line)
      return exitCodes.interrupted.code
    }
    if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? 0 : exitCodes.usage.code
    const fault = toFault(thrown)
    report(fault, io, args.includes('--json'))
    return exitCodes[fault.reason].code
  } finally {
    for (const cleanUp of cleanUps) await cleanUp()
  }
}

/**
 * The commands. Those that bring more along are left out when `args` names another one; without `args` all are there.
 */
export async function buildProgram(cli: Cli, args: readonly string[] = []): Promise<Command> {
  const groups = findClientCommands(args)
  if (groups !== null) return assemble(cli, await loadGroups(groups))
  if (args[0] === 'worker')
    return assemble(cli, [(await import('./commands/workers/worker.ts')).workerCommand])
  const { serviceCommands } = await import('./commands/operations/services.ts')
  const { demoCommand } = await import('./commands/operations/demo.ts')
  const { setupCommand } = await import('./commands/operations/setup.ts')
  const services = assemble(cli, [serviceCommands, demoCommand, setupCommand])
  if (isThere(services, args[0])) return services
  const { computeCommands } = await import('./commands/operations/compute.ts')
  const { taskCommands } = await import('./commands/tasks/tasks.ts')
  const { completionCommand } = await import('./commands/completion.ts')
  return assemble(cli, [
    serviceCommands,
    ...(await loadGroups(clientCommands)),
    taskCommands,
    demoCommand,
    setupCommand,
    computeCommands,
    completionCommand, // of all commands, so it is there only beside all of them
  ])
}

const loadGroups = (groups: typeof clientCommands): Promise<AddCommands[]> =>
  Promise.all(groups.map(([, load]) => load()))

export const isThere = ({ commands }: Command, name: string | undefined): boolean =>
  commands.some((command) => command.name() === name)

const firstSteps: readonly string[] = [
  'celeriac train members.csv --target renewed --deploy renew',
  'celeriac predict renew new.csv',
]
const moreHelp = 'celeriac <command> --help shows options and examples'

export function assemble(cli: Cli, commands: readonly AddCommands[], example = firstSteps): Command {
  const program: CliCommand = new CliCommand('celeriac')
    .description('Distributed task queue and DAG engine for machine-learning pipelines')
    .version(cliVersion)
    // Else `predict --version 3` would print the version of the program.
    .enablePositionalOptions()
    .helpCommand(true)
    .examples(...example)
    .addHelpText('after', () =>
      program.showsFullHelp
        ? `\n${exitCodeHelp()}\n\n${moreHelp}`
        : `\n${moreHelp}\nceleriac --help-all lists all ${program.commands.length} commands and the exit codes`,
    )
    .hook('preAction', (_program, command) => checkPathOptions(command))
  for (const add of commands) add(program, cli)
  prepare(program, cli.io)
  return program
}

/** Commander gives these on to subcommands that exist at the time only, so they are set at the end, on all. */
function prepare(command: Command, io: Io, path = command.name()): void {
  const what = command.commands.length > 0 ? 'lists the commands' : 'shows options and examples'
  command.showHelpAfterError(`(${path} ${command.parent === null ? '--help-all' : '--help'} ${what})`)
  command.exitOverride().configureOutput({
    writeOut: (text) => io.out(text.trimEnd()),
    writeErr: (text) => io.err(text.trimEnd()),
    getOutHelpWidth: () => Math.min(io.columns, 100),
    getErrHelpWidth: () => Math.min(io.columns, 100),
  })
  for (const child of command.commands) prepare(child, io, `${path} ${child.name()}`)
}

function report(fault: CliFault, io: Io, asJson: boolean): void {
  if (asJson) {
    const { code, message, problems, details, hint, reason } = fault
    io.err(JSON.stringify({ error: { reason, code, message, hint, problems, details } }))
    return
  }
  // Errors of the library list their problems in the message too, because programs often print only that.
  const unsaid = fault.problems.filter(
    ({ path, message }) =>
      fault.code !== 'CONFIG_INVALID' ||
      !fault.message.includes(path === '' ? message : `${path}: ${message}`),
  )
  for (const line of problemLines(unsaid, fault.file, io)) io.err(line)
  for (const line of rowProblemLines(fault.details['fields'])) io.err(line)
  // This summary covers every problem of a request, and would only contradict the exact ones above.
  if (fault.code === 'VALIDATION_TRAINING_INVALID' && unsaid.length > 0) return
  io.err(`${io.paint('red', 'error')}: ${fault.message}${fault.code === null ? '' : ` (${fault.code})`}`)
  const details = Object.entries(fault.details).filter(([, value]) => typeof value !== 'object')
  if (fault.problems.length === 0 && details.length > 0)
    io.err(`    ${details.map(([key, value]) => `${key}: ${String(value)}`).join(', ')}`)
  if (fault.hint !== null) io.err(fault.hint)
  if (fault.reason === 'internal' && fault.cause instanceof Error) io.err(String(fault.cause.stack))
}
