import type { RunView } from '@celeriac/contracts/http'
import { printResult, withServer, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { runArgument, runIdOf } from '../client/run-reference.ts'
import { oneLine } from '../output/legible.ts'
import { runHeadline } from '../output/run-table.ts'
import { follow } from './runs.ts'

interface RerunFlags extends RemoteFlags {
  readonly from: string
  readonly only?: boolean
  readonly watch?: boolean
}

export const runChangeCommands: AddCommands = (program, cli) => {
  const { io } = cli
  withServer(program.command('cancel'))
    .description(
      'cancel a run: stop its running operators and start no new ones; repeat it to end finally operators too',
    )
    .argument(...runArgument)
    .action(async (given: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      const run = await client.cancelRun(runId)
      printResult(io, flags, run, () => [runHeadline(run, Date.now(), io), ...finallyLines(run)])
    })

  withServer(program.command('rerun'))
    .description('rerun a finished run; operators that are not selected keep their outputs')
    .argument(...runArgument)
    .option(
      '--from <operator>',
      'operator or item to start from, or failed for all that did not succeed',
      'failed',
    )
    .option('--only', 'rerun only that operator, not its downstream operators')
    .option('-w, --watch', 'follow the run until it finishes; exit code 1 unless it succeeds')
    .action(async (given: string, flags: RerunFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      const run = await client.rerunRun(runId, { from: flags.from, only: flags.only === true })
      if (flags.watch === true) await follow(client, runId, cli, flags)
      else printResult(io, flags, run, () => runHeadline(run, Date.now(), io))
    })

  withServer(program.command('skip'))
    .description('skip a failed operator, so that the operators that it has held back run')
    .argument(...runArgument)
    .argument('<operator>', 'id of the operator or item')
    .option('-w, --watch', 'follow the run until it finishes; exit code 1 unless it succeeds')
    .action(async (given: string, operatorId: string, flags: Omit<RerunFlags, 'from'>) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      const run = await client.skipOperator(runId, operatorId)
      if ((await client.getOperator(runId, operatorId)).state === 'failed')
        io.err('the skip is queued; the engine has not taken it up yet')
      if (flags.watch === true) await follow(client, runId, cli, flags)
      else printResult(io, flags, run, () => runHeadline(run, Date.now(), io))
    })
}

function finallyLines({ id, state, operators }: RunView): string[] {
  const open = operators.filter((operator) => operator.is_finally && operator.finished_at === null)
  if (state !== 'cancelling' || open.length === 0) return []
  return [
    oneLine(`finally operators still run: ${open.map((operator) => operator.id).join(', ')}`),
    `to end them too, cancel again: celeriac cancel ${id}`,
  ]
}
