import { runSchema } from '@celeriac/contracts/http'
import { printResult, withServer, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { runArgument, runIdOf } from '../client/run-reference.ts'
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
    .description('cancel a run: stop what is running, start nothing more')
    .argument(...runArgument)
    .action(async (given: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      const run = await client.post(`/api/v1/runs/${encodeURIComponent(runId)}/cancel`, runSchema)
      printResult(io, flags, run, () => runHeadline(run, Date.now(), io))
    })

  withServer(program.command('rerun'))
    .description('run a finished run again; operators outside of the choice keep their outputs')
    .argument(...runArgument)
    .option(
      '--from <operator>',
      'failed: all that did not succeed; else the operator to start from',
      'failed',
    )
    .option('--only', 'that operator alone, not what is downstream of it')
    .option('-w, --watch', 'follow the run to its end; exit code 1 when it does not succeed')
    .action(async (given: string, flags: RerunFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      const run = await client.post(`/api/v1/runs/${encodeURIComponent(runId)}/rerun`, runSchema, {
        body: { from: flags.from, only: flags.only === true },
      })
      if (flags.watch === true) await follow(client, runId, cli, flags)
      else printResult(io, flags, run, () => runHeadline(run, Date.now(), io))
    })
}
