import type { ProblemView } from '@celeriac/contracts'
import type { Problem } from '@celeriac/dag'
import { serviceSettings } from '@celeriac/runtime/config'
import { Option } from 'commander'
import { printJson, withJson, type AddCommands } from '../cli.ts'
import { clientConfigSchema, readSettings } from '../config.ts'
import { problemCount, problemLines } from '../output/problem-lines.ts'
import { installedAlgorithms, manifestFaultLine } from '../installed-algorithms.ts'
import { withSettings } from '../setting-options.ts'
import { compileIfPython, packSteps } from '../steps/submit-document.ts'
import { paramOption, wholeNumber } from './options.ts'
import { readInputBytes } from './read-input.ts'
import { validateWithData, type DataFlags } from './validate-data.ts'

/** Settings of this command: what a scheduler's verdict depends on, besides the document. */
const validateConfigSchema = {
  algorithmsDir: serviceSettings.algorithmsDir,
  executors: serviceSettings.executors,
} as const

const implyingData = (flags: string, description: string): Option =>
  new Option(flags, `with --data: ${description}`).implies({ data: true })

/** Without `--data` it needs no server, and works with the same parser and manifests. */
export const validateCommand: AddCommands = (program, { io, end }) => {
  withSettings(withJson(program.command('validate')), { ...validateConfigSchema, ...clientConfigSchema })
    .description('check a DAG document and list every problem (offline, unless --data is given)')
    .argument('<file>', 'YAML or JSON document, or Python file with a @dag; - reads standard input')
    .option('--data', 'also run it on a sample of rows, on a worker; nothing is stored or changed')
    .addOption(implyingData('--rows <count>', 'size of the sample (default: 1000)').argParser(wholeNumber))
    .addOption(
      implyingData('--run-code', 'include Python operators, custom algorithms and queries of databases'),
    )
    .addOption(implyingData('--columns', 'list the columns of each output'))
    .addOption(paramOption().implies({ data: true }))
    .action(async (file: string, flags: DataFlags & Readonly<Record<string, unknown>>) => {
      if (flags.data === true) return validateWithData(file, flags, { io, end })
      const { config } = await readSettings(validateConfigSchema, flags)
      const compiled = await compileIfPython(file, io)
      const { decodeText, parseDagDocument, unreadableText } = await import('@celeriac/contracts')
      const algorithms = await installedAlgorithms(config.algorithmsDir, (fault) =>
        io.err(manifestFaultLine(fault)),
      )
      const decoded = compiled ?? decodeText(await readInputBytes(file))
      const packed = compiled ?? (await packSteps('text' in decoded ? decoded.text : '', file))
      const parsed =
        'problem' in decoded
          ? { ok: false as const, problems: [unreadableText(decoded.problem)] }
          : parseDagDocument(packed.text, { algorithms, executors: ['local', 'dc', ...config.executors] })
      // A file that cannot be packed has no bundle either, which is not worth a second error.
      const unpacked = new Set(
        packed.problems.flatMap(({ severity, path }) => (severity === 'error' ? [path] : [])),
      )
      const found = (parsed.ok ? parsed.warnings : parsed.problems).filter(({ path }) => !unpacked.has(path))
      const problems = [...packed.problems, ...packed.relocate(found.map(viewOf))]
      const operatorCount = parsed.ok ? parsed.plan.operators.length : 0
      const operators = `${operatorCount} operator${operatorCount === 1 ? '' : 's'}`
      if (!parsed.ok) end('invalid')
      if (flags['json'] === true) {
        const name = parsed.ok ? (parsed.name ?? null) : null
        printJson(io, { valid: parsed.ok, name, operator_count: operatorCount, problems })
        return
      }
      for (const line of problemLines(problems, file, io)) io.out(line)
      const verdict = parsed.ok ? io.paint('green', '✓ valid') : io.paint('red', '✗ not valid')
      io.out(`${verdict}: ${parsed.ok ? `${operators}, ` : ''}${problemCount(problems)}`)
    })
}

const viewOf = (problem: Problem): ProblemView => ({ ...problem, suggestion: problem.suggestion ?? null })
