import { messageOf, type Executor } from '@celeriac/core'
import type { PythonCommand } from '@celeriac/python-pool'
import { silentLogger } from '@celeriac/runtime'
import { createLocalExecutor } from '../local/local-executor.ts'
import { checkDriver, storeAdvice, storePlaceOf, type DriverCheck } from './check-driver.ts'
import { checkOperators } from './check-operators.ts'
import { failed, passed, type Finding } from './check-probe.ts'
import { connectServer } from './connect/connect-server.ts'
import { adviseOnClient, judgeVersions } from './connect/connect-versions.ts'
import { createDriver } from './create-driver.ts'
import { createDcExecutor } from './dc-executor.ts'
import type { JobPlatform, Platform } from './platforms.ts'
import { unlessAborted } from './waiting.ts'

const WHERE_IT_LISTENS: Readonly<Record<Platform['kind'], string>> = {
  spark:
    "`url` is the master's REST server (port 6066; before Spark 4.1 it needs spark.master.rest.enabled=true), and `web_url` is its web UI (port 8080). A master with spark.authenticate.secret cannot run its REST server: use Livy or Spark Connect.",
  livy: "`url` is Livy's server (port 8998).",
  ray: "`url` is the dashboard of Ray's head (port 8265), which needs the package ray[default].",
  'spark-connect': '`url` is the Spark Connect server (port 15002).',
}

const OPERATOR_ADVICE =
  "Pipelines would fail in the same way. Check the versions above, and that Spark and this machine can read and delete each other's files."

export interface PlatformCheck extends Pick<
  DriverCheck,
  'artifactUrl' | 'workerEnv' | 'timeoutMs' | 'signal' | 'tell'
> {
  /** Whether to start a Spark session and run operators, where the platform has Spark. */
  readonly session: boolean
  /** Asked for only by Spark Connect, whose client is a Python process on this machine. */
  readonly python: () => Promise<PythonCommand>
}

/** Tries a platform the way a worker uses it, and tells each finding as it is made. */
export async function checkPlatform(platform: Platform, given: PlatformCheck): Promise<void> {
  const findings: Finding[] = []
  const tell = (finding: Finding): void => {
    given.signal.throwIfAborted()
    findings.push(finding)
    given.tell(finding)
  }
  const check = { ...given, tell }
  const { python, advice } =
    platform.kind === 'spark-connect' ? await checkConnect(platform, check) : await checkJobs(platform, check)
  if (!check.session || platform.kind === 'ray' || findings.some(({ verdict }) => verdict === 'failed'))
    return
  const logger = silentLogger()
  const createPool = (): Executor => createLocalExecutor({ name: 'dc', python, poolSize: 1, logger })
  tell(
    await checkOperators({
      ...check,
      executor: createDcExecutor({ platforms: [platform], python, createPool, logger }),
      advice: { operator: advice ?? OPERATOR_ADVICE, store: storeAdvice(check.artifactUrl) },
    }),
  )
}

/** What the operators need from the steps before them. */
interface Checked {
  readonly python: PythonCommand
  /** The likely cause if they fail. */
  readonly advice?: string | null
}

async function checkConnect(platform: Platform, check: PlatformCheck): Promise<Checked> {
  const { artifactUrl, signal, tell } = check
  const python = await check.python()
  const server = connectServer(platform, python)
  if (!(await tryStep(check, 'reach', server.describe(), WHERE_IT_LISTENS[platform.kind]))) return { python }
  let advice = null
  try {
    const versions = await unlessAborted(server.readVersions(), signal)
    judgeVersions(versions).forEach(tell)
    advice = adviseOnClient(versions)
  } catch (error) {
    tell(failed('session', messageOf(error), "Check the server's log."))
  }
  await tryStep(check, 'store', server.tryStore(storePlaceOf(artifactUrl)), storeAdvice(artifactUrl))
  return { python, advice }
}

async function checkJobs(platform: JobPlatform, check: PlatformCheck): Promise<Checked> {
  const driver = createDriver(platform)
  try {
    const usesSpark = check.session && platform.kind !== 'ray'
    if (await tryStep(check, 'reach', driver.describe(), WHERE_IT_LISTENS[platform.kind]))
      await checkDriver({ ...check, driver, env: platform.env ?? {}, usesSpark })
  } finally {
    await driver.close()
  }
  // Jobs start no Python on this machine. They only take settings from its environment.
  const env = Object.entries(check.workerEnv).flatMap(([name, value]) =>
    value ? [[name, value] as const] : [],
  )
  return { python: { command: 'python3', env: Object.fromEntries(env) } }
}

async function tryStep(
  { signal, tell }: PlatformCheck,
  step: Finding['step'],
  outcome: Promise<string>,
  advice: string,
): Promise<boolean> {
  const finding = await unlessAborted(outcome, signal).then(
    (text) => passed(step, text),
    (error: unknown) => failed(step, messageOf(error), advice),
  )
  tell(finding)
  return finding.verdict === 'ok'
}
