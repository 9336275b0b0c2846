import { artifactRootUrl } from '@celeriac/artifacts'
import type { Finding } from '@celeriac/worker'
import { workerConfigSchema } from '@celeriac/worker/config'
import { Help } from 'commander'
import { CliFault } from '../../cli-fault.ts'
import { printJson, type AddCommands } from '../../cli.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { closeNewFiles } from '../../services/data-directory.ts'
import { standaloneConfigSchema } from '../../services/standalone-config.ts'
import { secondsOption } from '../../tasks/target-options.ts'

const STYLES = { ok: 'green', warning: 'yellow', failed: 'red' } as const
const VERDICT_WIDTH = 9
const STEP_WIDTH = 10

type CheckFlags = Readonly<{ json?: boolean; session: boolean; timeout: number }>

export const computeCommands: AddCommands = (program, cli) => {
  const { io } = cli
  const { platforms, artifactUrl, dataDir, python } = workerConfigSchema
  const compute = defineCommand(program, 'compute', { group: 'Services' })
    .description('compute platforms: Spark, Livy, Ray')
    .examples('celeriac compute check')
  defineCommand(compute, 'check', { json: 'computeCheck' })
    .description(
      "test compute platforms with a small job and DAG; run this on a worker's machine, with its settings",
    )
    .examples(
      'celeriac compute check --config worker.json',
      'celeriac compute check --platforms spark=http://master:6066 --no-session',
    )
    .jsonNote('Also printed when a check fails (exit code 1).')
    .settings({ platforms, artifactUrl, dataDir, python })
    .argument('[platform]', 'name of a configured platform; default: all')
    .option('--no-session', 'skip the Spark session and the operators, the slowest checks')
    .option(
      '--timeout <seconds>',
      'how long to wait for the job to report, for it to stop, and for each operator',
      secondsOption,
      180,
    )
    .action(async (name: string | undefined, flags: CheckFlags) => {
      // The configuration file is a worker's or that of `standalone`, so all their keys have to be known.
      const { config } = await readSettings({ ...workerConfigSchema, ...standaloneConfigSchema }, flags)
      const chosen = choose(config.platforms ?? [], name)
      const { checkPlatform, pythonCommand } = await import('@celeriac/worker')
      // The job has to meet the file permissions that a worker would set.
      closeNewFiles(config)
      const signal = cli.signal()
      const show = (line: string): void => (flags.json === true ? undefined : io.out(line))
      const reports = []
      for (const platform of chosen) {
        show(io.paint('bold', `${platform.name} (${platform.kind})`))
        const findings: Finding[] = []
        await checkPlatform(platform, {
          artifactUrl: artifactRootUrl(config),
          python: () => pythonCommand({ python: config.python, algorithmsDir: null }, (line) => io.err(line)),
          workerEnv: process.env,
          session: flags.session,
          timeoutMs: flags.timeout * 1000,
          signal,
          tell: (finding) => {
            findings.push(finding)
            for (const line of findingLines(finding, io)) show(line)
          },
        })
        signal.throwIfAborted()
        const ok = findings.every(({ verdict }) => verdict !== 'failed')
        if (!ok) cli.end('runFailed')
        reports.push({ name: platform.name, kind: platform.kind, ok, findings })
      }
      if (flags.json === true) printJson(io, { platforms: reports })
    })
}

function choose<P extends { readonly name: string }>(
  platforms: readonly P[],
  name: string | undefined,
): readonly P[] {
  if (platforms.length === 0) {
    throw new CliFault('config', 'no compute platform is configured', {
      hint: 'set CELERIAC_PLATFORMS, or try: celeriac compute check --platforms spark=http://master:6066',
    })
  }
  const chosen = platforms.filter((platform) => name === undefined || platform.name === name)
  if (chosen.length > 0) return chosen
  throw new CliFault('notFound', `there is no platform '${name}'`, {
    hint: `configured: ${platforms.map((platform) => platform.name).join(', ')}`,
  })
}

function findingLines({ step, verdict, message, advice }: Finding, io: Io): string[] {
  const heading = io.paint(STYLES[verdict], verdict.padEnd(VERDICT_WIDTH)) + step.padEnd(STEP_WIDTH)
  const indent = ' '.repeat(VERDICT_WIDTH + STEP_WIDTH)
  return new Help()
    .boxWrap(advice === null ? message : `${message}\n${advice}`, io.columns - indent.length - 2)
    .split('\n')
    .map((line, index) => `  ${index === 0 ? heading : indent}${line}`)
}
