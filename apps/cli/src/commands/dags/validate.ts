import type { ParseDagOptions } from '@celeriac/dag'
import { serviceSettings } from '@celeriac/runtime/config'
import { Option } from 'commander'
import { CliFault, usageFault } from '../../cli-fault.ts'
import { printResult, type AddCommands } from '../../cli.ts'
import { clientConfigSchema, readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { installedAlgorithms, manifestFaultLine } from '../../installed-algorithms.ts'
import type { Io } from '../../io.ts'
import { problemCount, problemLines } from '../../output/problem-lines.ts'
import { isError } from '../../project/loaded-dags.ts'
import {
  aimAtTarget,
  findTarget,
  isFolder,
  syntaxOption,
  targetOption,
  type TargetFlags,
} from '../../project/targets.ts'
import { loadFile } from '../../steps/submit-document.ts'
import { paramOption, wholeNumber } from '../options.ts'
import { validateWithData, type DataFlags } from './validate-data.ts'

type Flags = DataFlags & TargetFlags & { readonly syntaxCheck: boolean }

/** Settings of this command: what a scheduler's verdict depends on, besides the document. */
const validateConfigSchema = {
  algorithmsDir: serviceSettings.algorithmsDir,
  executors: serviceSettings.executors,
} as const

const implyingData = (flags: string, description: string): Option =>
  new Option(flags, `with --data: ${description}`).implies({ data: true })

async function loadRules(flags: Flags, io: Io): Promise<ParseDagOptions> {
  const { config } = await readSettings(validateConfigSchema, { ...flags })
  const algorithms = await installedAlgorithms(config.algorithmsDir, (fault) =>
    io.err(manifestFaultLine(fault)),
  )
  return { algorithms, executors: ['local', 'dc', ...config.executors] }
}

/** Without `--data` these need no server, and work with the same parser and manifests. */
export const validateCommand: AddCommands = (program, { io, end }) => {
  defineCommand(program, 'validate', { group: 'Runs', json: 'validatedFile' })
    .description('check a DAG document or a folder and list every problem (offline, unless --data is given)')
    .synonyms('check', 'lint')
    .examples(
      'celeriac validate examples/demo.yaml',
      'celeriac validate dags --strict',
      'celeriac validate examples/demo.yaml --data',
      'celeriac validate - --json < examples/demo.yaml',
    )
    .jsonNote(
      'Also printed when the document has problems (exit code 4). `unchecked` and `operators` come with `--data`. A problem in another file has `file`.',
    )
    .jsonWith('<folder>', 'validatedFolder')
    .settings({ ...validateConfigSchema, ...clientConfigSchema })
    .argument('<file>', 'YAML or JSON document, Python file with a @dag, or folder; - reads standard input')
    .option('--strict', 'treat warnings as errors')
    .addOption(targetOption())
    .addOption(syntaxOption())
    .option('--data', 'also run it on a sample of rows, on a worker; nothing is stored or changed')
    .addOption(implyingData('--rows <count>', 'size of the sample (default: 1000)').argParser(wholeNumber))
    .addOption(
      implyingData('--run-code', 'include Python operators, custom algorithms and queries of databases'),
    )
    .addOption(implyingData('--columns', 'list the columns of each output'))
    .addOption(paramOption().implies({ data: true }))
    .action(async (path: string, flags: Flags) => {
      if (flags.data === true) {
        if (isFolder(path)) throw usageFault(`--data takes one file, and ${path} is a folder`)
        return validateWithData(path, { ...flags, ...(await aimAtTarget(path, flags)) }, { io, end })
      }
      const { validatePath } = await import('../../project/validate-path.ts')
      const { dags, problems, targets } = await validatePath(path, flags, await loadRules(flags, io), io)
      const valid = !problems.some((problem) => flags.strict === true || isError(problem))
      if (!valid) end('invalid')
      const operatorCount = dags.reduce((sum, dag) => sum + dag.operator_count, 0)
      const result = isFolder(path)
        ? { name: null, problems, dags }
        : {
            name: dags[0]?.name ?? null,
            problems: problems.map(({ file, ...problem }) =>
              file === path ? problem : { ...problem, file },
            ),
          }
      printResult(io, flags, { valid, operator_count: operatorCount, ...result }, () => {
        const [count, noun] = isFolder(path) ? [dags.length, 'DAG'] : [operatorCount, 'operator']
        const size = `${count} ${noun}${count === 1 ? '' : 's'}${targets.length === 0 ? '' : ` (${targets.join(', ')})`}`
        const verdict = valid
          ? `${io.paint('green', '✓ valid')}: ${size},`
          : `${io.paint('red', '✗ not valid')}:`
        return [...problemLines(problems, path, io), `${verdict} ${problemCount(problems)}`]
      })
    })

  defineCommand(program, 'compile', { group: 'Runs', json: 'compiled' })
    .description('print the document that a server would get, with its variables filled in (offline)')
    .examples('celeriac compile dags/orders.yaml --target production')
    .settings(validateConfigSchema)
    .argument('<file>', 'YAML or JSON document, or Python file with a @dag; - reads standard input')
    .addOption(targetOption())
    .action(async (file: string, flags: Flags) => {
      if (isFolder(file)) throw usageFault(`compile takes one file, and ${file} is a folder`)
      const rules = await loadRules(flags, io)
      const { checkOffline } = await import('../../project/check-offline.ts')
      const { text, bundles, parsed, problems } = checkOffline(
        await loadFile(file, await findTarget(file, flags), io),
        rules,
      )
      if (!parsed.ok || problems.some(isError))
        throw new CliFault('invalid', 'the DAG document has problems', { problems })
      const { writeOutline } = await import('../../project/outline.ts')
      const compiled = {
        name: parsed.name,
        source: text,
        bundles: Object.fromEntries([...bundles].map(([id, { files }]) => [id, files])),
        origins: Object.fromEntries([...bundles].map(([id, { origins = {} }]) => [id, origins])),
        left_behind: Object.fromEntries([...bundles].map(([id, each]) => [id, each.left_behind ?? []])),
        left_out: problems.filter(({ code }) => code === 'file_left_out').map(({ message }) => message),
        outline: writeOutline(text, parsed, rules.algorithms),
      }
      printResult(io, flags, compiled, () => text.replaceAll('\r\n', '\n').replace(/\n$/, ''))
    })
}
