import { withJson, type AddCommands, printResult } from '../cli.ts'
import { processEnv } from '../config.ts'

interface SetupFlags {
  readonly extra?: readonly string[]
  readonly sparkConnect?: boolean
  readonly basePython?: string
  readonly json?: boolean
}

/** `celeriac setup`: what `demo`, `standalone` and `worker` do by themselves, ahead of time. */
export const setupCommand: AddCommands = (program, { io }) => {
  withJson(program.command('setup'))
    .description(
      'create the Python environment for operators; demo, standalone and worker do this automatically if it is missing',
    )
    .option('--base-python <path>', 'Python interpreter to use, 3.11 or newer (default: the best one found)')
    .option(
      '--extra <name...>',
      'optional packages to add: boosting (LightGBM, XGBoost), onnx, spark-connect, tracing',
    )
    .option('--spark-connect', 'the same as --extra spark-connect')
    .action(async (flags: SetupFlags) => {
      const { ensurePython } = await import('@celeriac/worker')
      const env = processEnv()
      const { python, source, versions } = await ensurePython({
        env,
        log: (line) => io.err(line),
        base: flags.basePython ?? null,
        extras: [...(flags.extra ?? []), ...(flags.sparkConnect === true ? ['spark-connect'] : [])],
      })
      const named = env['CELERIAC_PYTHON'] ?? ''
      if (named !== '' && named !== python)
        io.err(
          `CELERIAC_PYTHON is set to ${named}, so operators use that interpreter instead of this environment`,
        )
      const packages = Object.fromEntries(
        Object.entries(versions).filter(([name, version]) => name !== 'executable' && version !== null),
      )
      const listed = Object.entries(packages).map(
        ([name, version]) => `${name.replace('_', '-')} ${String(version)}`,
      )
      printResult(io, flags, { python, source, versions: packages }, () => [python, `  ${listed.join(', ')}`])
    })
}
