import type { ChangedDagView } from '@celeriac/contracts/http'
import { usageFault } from '../../cli-fault.ts'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { askYesOrNo } from '../../client/confirm.ts'
import { connect } from '../../client/connect.ts'
import { isTyped } from '../../client/read-secret.ts'
import { defineClientCommand } from '../../define-command.ts'

export const addLifeCycleCommands: AddCommands = (dags, { io }) => {
  const addCommand = (name: string) =>
    defineClientCommand(dags, name, { json: 'changedDag' }).argument('<dag>', 'name or id of the DAG')
  const report = (flags: RemoteFlags, dag: ChangedDagView, summary: string): void =>
    printResult(io, flags, dag, () => [
      summary,
      ...dag.schedules.map((name) => `schedule ${name} ${dag.archived ? 'disabled' : 'enabled'}`),
      ...dag.notes.map((note) => `note: ${note}`),
    ])

  addCommand('rename')
    .description('rename a DAG, with its versions, runs and schedules')
    .examples('celeriac dags rename loans credit')
    .argument('<name>', 'the new name')
    .option('--free-names', 'give up its former names, so that other DAGs can take them')
    .action(async (dag: string, name: string, flags: RemoteFlags & { readonly freeNames?: boolean }) => {
      const client = await connect(flags)
      report(
        flags,
        await client.renameDag(dag, { name, free_names: flags.freeNames }),
        `renamed ${dag} to ${name}`,
      )
    })

  addCommand('archive')
    .description('stop the schedules of a DAG and refuse new runs; its history stays')
    .examples('celeriac dags archive credit')
    .option('--force', 'even if other DAGs call or follow it')
    .action(async (dag: string, flags: RemoteFlags & { readonly force?: boolean }) => {
      const client = await connect(flags)
      const archived = await client.archiveDag(dag, { force: flags.force })
      report(flags, archived, `archived ${archived.name}`)
    })

  addCommand('restore')
    .description('restore an archived DAG; its schedules continue with their next due time')
    .examples('celeriac dags restore credit')
    .action(async (dag: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const restored = await client.restoreDag(dag)
      report(flags, restored, `restored ${restored.name}`)
    })

  addCommand('delete')
    .description('delete an archived DAG that has no runs, with all its versions')
    .examples('celeriac dags delete credit --yes')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (dag: string, flags: RemoteFlags & { readonly yes?: boolean }) => {
      const client = await connect(flags)
      if (flags.yes !== true) {
        const action = `delete ${dag} and all its versions`
        if (!isTyped()) throw usageFault(`this would ${action}; pass --yes to confirm`)
        if (!(await askYesOrNo(action))) throw usageFault('nothing was changed')
      }
      const deleted = await client.deleteDag(dag)
      report(flags, deleted, `deleted ${deleted.name}`)
    })
}
