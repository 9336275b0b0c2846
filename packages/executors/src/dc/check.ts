import { messageOf } from '@celeriac/core'
import type { PythonCommand } from '@celeriac/python'
import { checkDriver, storeAdvice, storePlaceOf, type DriverCheck } from './check-driver.ts'
import { failed, passed, type Finding } from './check-probe.ts'
import { connectServer } from './connect/connect-server.ts'
import { createDriver } from './create-driver.ts'
import type { Platform } from './platforms.ts'
import { unlessAborted } from './waiting.ts'

const WHERE_IT_LISTENS: Readonly<Record<Platform['kind'], string>> = {
  spark:
    "`url` is the master's REST server (port 6066; before Spark 4.1 it needs spark.master.rest.enabled=true), and `web_url` is its web UI (port 8080).",
  livy: "`url` is Livy's server (port 8998).",
  ray: "`url` is the dashboard of Ray's head (port 8265), which needs the package ray[default].",
  'spark-connect': '`url` is the Spark Connect server (port 15002).',
}

export interface PlatformCheck extends Pick<
  DriverCheck,
  'artifactUrl' | 'workerEnv' | 'timeoutMs' | 'signal' | 'tell'
> {
  /** Whether the job starts a Spark session, where the platform has Spark. */
  readonly session: boolean
  /** Asked for only by Spark Connect, whose client is a Python process on this machine. */
  readonly python: () => Promise<PythonCommand>
}

/** Tries a platform the way a worker uses it, and tells each finding as it is made. */
export async function checkPlatform(platform: Platform, check: PlatformCheck): Promise<void> {
  const { artifactUrl, signal, tell } = check
  const passes = async (
    step: Finding['step'],
    outcome: Promise<string>,
    advice: string,
  ): Promise<boolean> => {
    const finding = await unlessAborted(outcome, signal).then(
      (text) => passed(step, text),
      (error: unknown) => failed(step, messageOf(error), advice),
    )
    signal.throwIfAborted()
    tell(finding)
    return finding.verdict === 'ok'
  }
  const reach = (description: Promise<string>): Promise<boolean> =>
    passes('reach', description, WHERE_IT_LISTENS[platform.kind])
  if (platform.kind === 'spark-connect') {
    const server = connectServer(platform, await check.python())
    if (!(await reach(server.describe()))) return
    await passes('store', server.tryStore(storePlaceOf(artifactUrl)), storeAdvice(artifactUrl))
    return
  }
  const driver = createDriver(platform)
  try {
    if (!(await reach(driver.describe()))) return
    const usesSpark = check.session && platform.kind !== 'ray'
    await checkDriver({
      ...check,
      driver,
      env: platform.env ?? {},
      usesSpark,
    })
  } finally {
    await driver.close()
  }
}
