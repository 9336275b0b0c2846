import { access } from 'node:fs/promises'
import { usageFault } from '../../cli-fault.ts'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { placeOf } from '../../client/place.ts'
import { defineClientCommand } from '../../define-command.ts'
import { applyLines } from '../../output/apply-lines.ts'
import type { ApplyFlags } from '../../project/apply-folder.ts'
import {
  chooseTarget,
  findProject,
  isFolder,
  syntaxOption,
  withTarget,
  type TargetFlags,
} from '../../project/targets.ts'

export const applyCommand: AddCommands = (program, { io, end }) => {
  withTarget(defineClientCommand(program, 'apply', { group: 'Runs', json: 'appliedFolder' }))
    .description('publish all YAML and Python DAGs of a folder, or none if one has a problem')
    .examples('celeriac apply dags --dry-run', 'celeriac apply . --target production --prune --strict')
    .jsonNote('Also printed when the folder has problems (exit code 4).')
    .argument('<folder>', 'the folder to search, with its subfolders')
    .option('--dry-run', 'check everything and show the plan, but change nothing')
    .option('--prune', 'archive the DAGs that have left this folder')
    .option('--strict', 'treat warnings as errors')
    .option(
      '--force',
      'take over the DAGs of another project or target, accept broken callers, and prune even if it looks like a mistake',
    )
    .addOption(syntaxOption())
    .action(async (folder: string, flags: ApplyFlags & RemoteFlags & TargetFlags) => {
      await access(folder)
      if (!isFolder(folder))
        throw usageFault(`${folder} is no folder; publish one file with celeriac dags register`)
      const project = await findProject(folder, flags)
      const target = project && chooseTarget(project, flags)
      const progress = (line: string): void =>
        flags.json === true ? undefined : io.err(io.paint('dim', line))
      if (target?.name !== undefined)
        progress(`target ${target.name}, on ${new URL((await placeOf(flags)).server).origin}`)
      const { applyFolder } = await import('../../project/apply-folder.ts')
      const result = await applyFolder(folder, flags, {
        client: await connect(flags),
        io,
        project,
        target,
        progress,
      })
      if (!result.valid) end('invalid')
      printResult(io, flags, result, () => applyLines(result, io))
    })
}
