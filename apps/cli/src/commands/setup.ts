import { printJson, withJson, type AddCommands } from '../cli.ts'
import { processEnv } from '../config.ts'

/** `celeriac setup`: what `demo`, `standalone` and `worker` do by themselves, ahead of time. */
export const setupCommand: AddCommands = (program, { io }) => {
  withJson(program.command('setup'))
    .description(
      'create the Python environment for operators; demo, standalone and worker do this automatically if it is missing',
    )
    .option('--base-python <path>', 'Python interpreter to use, 3.11 or newer (default: the best one found)')
    .option(
      '--extra <name...>',
      'optional packages to add: boosting (LightGBM, XGBoost), onnx, spark-connect',
    )
    .option('--spark-connect', 'the same as --extra spark-connect')
    .action(
      async (flags: {
        readonly extra?: readonly string[]
        readonly sparkConnect?: boolean
        readonly basePython?: string
        readonly json?: boolean
      }) => {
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
        if (flags.json === true) {
          printJson(io, { python, source, versions: packages })
          return
        }
        io.out(python)
        io.out(
          `  ${Object.entries(packages)
            .map(([name, version]) => `${name.replace('_', '-')} ${String(version)}`)
            .join(', ')}`,
        )
      },
    )
}
