import { requireOperatorSystem } from '@celeriac/runtime/system'
import { printResult, type AddCommands } from '../../cli.ts'
import { processEnv } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'

interface SetupFlags {
  readonly extra?: readonly string[]
  readonly sparkConnect?: true | string
  readonly basePython?: string
  readonly json?: boolean
}

/** `celeriac setup`: what `demo`, `standalone` and `worker` do by themselves, ahead of time. */
export const setupCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'setup', { group: 'Services', json: 'setup' })
    .description(
      'create the Python environment for operators; demo, standalone and worker do this automatically when they need it',
    )
    .examples('celeriac setup', 'celeriac setup --base-python /usr/bin/python3.12')
    .jsonNote('Progress messages go to standard error.')
    .option('--base-python <path>', 'Python interpreter to use, 3.11 to 3.14 (default: the best one found)')
    .option(
      '--extra <name...>',
      'optional packages to add: boosting (LightGBM, XGBoost), onnx, spark-connect, tracing',
    )
    .option(
      '--spark-connect [version]',
      'the same as --extra spark-connect; a version such as 4.0 chooses the client for that Spark server',
    )
    .action(async (flags: SetupFlags) => {
      requireOperatorSystem('celeriac setup')
      const { ensurePython, installSparkClient, sparkClientRequirement } = await import('@celeriac/worker')
      const client =
        typeof flags.sparkConnect === 'string' ? sparkClientRequirement(flags.sparkConnect) : null
      const log = (line: string): void => io.err(line)
      const env = processEnv()
      const { python, source, versions } = await ensurePython({
        env,
        log,
        base: flags.basePython ?? null,
        extras: [...(flags.extra ?? []), ...(flags.sparkConnect === undefined ? [] : ['spark-connect'])],
      })
      const named = env['CELERIAC_PYTHON'] ?? ''
      if (named !== '' && named !== python)
        io.err(
          `CELERIAC_PYTHON is set to ${named}, so operators use that interpreter instead of this environment`,
        )
      const packages = Object.fromEntries(
        Object.entries(versions).filter(([name, version]) => name !== 'executable' && version !== null),
      )
      if (client !== null) packages['pyspark_client'] = await installSparkClient(python, client, log)
      const listed = Object.entries(packages).map(
        ([name, version]) => `${name.replace('_', '-')} ${String(version)}`,
      )
      printResult(io, flags, { python, source, versions: packages }, () => [python, `  ${listed.join(', ')}`])
    })
}
