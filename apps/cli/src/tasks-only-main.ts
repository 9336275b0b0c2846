/** The command of the tasks-only package: workers, migrations, and the commands that need only a broker. */
import { usageFault } from './cli-fault.ts'
import { migrateCommand } from './commands/operations/migrate.ts'
import { schedulesAloneCommand } from './commands/tasks/declared-schedules.ts'
import { taskAloneCommand } from './commands/tasks/task-alone.ts'
import { taskCommands } from './commands/tasks/tasks.ts'
import { workerCommand } from './commands/workers/worker.ts'
import { CliCommand } from './define-command.ts'
import { assemble, isThere, type BuildProgram } from './program.ts'
import { runProcess } from './run-process.ts'
import { cliVersion } from './version.ts'

const buildProgram: BuildProgram = async (cli, [name = 'help']) => {
  const program = assemble(
    cli,
    [workerCommand, migrateCommand, taskAloneCommand, taskCommands, schedulesAloneCommand],
    ['celeriac worker --import ./tasks.mjs'],
  )
  // The few commands fit on the first screen. `partitions` concerns only the DAG engine.
  for (const [position, command] of program.commands.entries())
    if (command instanceof CliCommand && command.name() !== 'partitions')
      command.firstScreen(position, command.helpTraits.firstScreen?.summary ?? command.description())
  if (name === 'help' || name.startsWith('-') || isThere(program, name)) return program
  throw usageFault(
    `the tasks-only package has no command '${name}'; see celeriac --help, ` +
      `or install the full package, celeriac-${cliVersion}.tgz, for DAGs, the scheduler and its clients`,
  )
}

process.exitCode = await runProcess(buildProgram)
