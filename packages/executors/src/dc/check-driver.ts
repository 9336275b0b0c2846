import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { isObjectStore, openStore, pathOf } from '@celeriac/artifacts'
import { messageOf } from '@celeriac/core'
import {
  failed,
  packagesFinding,
  packProbe,
  passed,
  probeFiles,
  pythonFinding,
  reportIn,
  sessionFinding,
  type Finding,
  type ProbeReport,
} from './check-probe.ts'
import type { ComputeDriver, JobStatus } from './driver.ts'
import type { Env } from './job-code.ts'

const POLL_MS = 250
/** How long the report may take by its second way, once it has come by the first. */
const SECOND_WAY_MS = 30_000

const ADVICE = {
  room: 'Lower `cores` or `memory_mib` of the platform, add machines, or try again when the cluster is less busy.',
  submit: 'Check the settings of the platform, and its own log.',
  run: "Check `python` of the platform, and the job's page. If the cluster is only slow, raise --timeout.",
  log: 'Operators will run without logs. On Spark, the web UI of each Spark worker must be reachable from here; on Livy, jobs must run in client mode.',
  stop: "Check that the platform lets this user stop jobs. This check's job ends by itself.",
} as const

export const storeAdvice = (artifactUrl: string): string =>
  isObjectStore(artifactUrl)
    ? 'Give the cluster a role or keys of its own that may read, write, list and delete in the artifact store (CELERIAC_ARTIFACT_URL). If it reaches the store under another address, set AWS_ENDPOINT_URL there.'
    : "Mount the artifact store (CELERIAC_ARTIFACT_URL) under the same path on every machine, and let workers and jobs read and write each other's files."

/** The store as the cluster addresses it: by its path or, for an object store, by its URL. */
export const storePlaceOf = (artifactUrl: string): string =>
  (isObjectStore(artifactUrl) ? artifactUrl : pathOf(artifactUrl)).replace(/\/+$/, '')

export interface DriverCheck {
  readonly driver: ComputeDriver
  readonly env: Readonly<Record<string, string>>
  readonly artifactUrl: string
  /** Names the endpoint and the region of an object store. */
  readonly workerEnv: Env
  readonly usesSpark: boolean
  /** For each thing that is waited for. */
  readonly timeoutMs: number
  readonly signal: AbortSignal
  readonly tell: (finding: Finding) => void
}

const isActive = ({ state }: JobStatus): boolean => state === 'waiting' || state === 'running'

/** Takes one job through its life on a platform that has been reached, as far as it gets, and leaves nothing behind. */
export async function checkDriver(check: DriverCheck): Promise<void> {
  const { driver, env, usesSpark, tell, artifactUrl } = check
  const attemptId = `check-${randomUUID()}`
  const store = openStore(artifactUrl)
  const folder = `${storePlaceOf(artifactUrl)}/${attemptId}`
  let step: keyof typeof ADVICE | 'store' = 'room'
  let jobId: string | null = null
  try {
    const room = await driver.room({ resources: {}, usesSpark })
    if (room.fits !== 'now') throw new Error(room.reason)
    step = 'store'
    await store.put(`${attemptId}/${probeFiles.question}`, attemptId)
    step = 'submit'
    const code = await packProbe(
      { folder, session: usesSpark, seconds: (3 * check.timeoutMs) / 1000 },
      check.workerEnv,
    )
    jobId = await driver.submit({
      attemptId,
      title: 'celeriac compute check',
      code,
      env,
      resources: {},
      usesSpark,
    })
    tell(passed('submit', jobId))
    step = 'run'
    await hearFrom(check, jobId, attemptId)
    step = 'stop'
    await stop(check, jobId)
  } catch (error) {
    // The job ends by itself where this fails, and the first error is the one to tell.
    if (jobId !== null) await driver.stop(jobId).catch(() => undefined)
    check.signal.throwIfAborted()
    tell(failed(step, messageOf(error), step === 'store' ? storeAdvice(artifactUrl) : ADVICE[step]))
  } finally {
    await store.delete(attemptId).catch(() => undefined)
  }
}

async function hearFrom(
  { driver, timeoutMs, signal, tell, artifactUrl }: DriverCheck,
  jobId: string,
  folderKey: string,
): Promise<void> {
  let output = { text: '', offset: 0 }
  const readLog = async (): Promise<ProbeReport | null> => {
    const { text, offset } = await driver.logs(jobId, output.offset)
    output = { text: output.text + text, offset }
    return reportIn(output.text)
  }
  const readStore = async (): Promise<ProbeReport | null> =>
    reportIn((await openStore(artifactUrl).get(`${folderKey}/${probeFiles.report}`))?.toString() ?? '')

  const report = await poll(timeoutMs, signal, async (isLast) => {
    const status = await driver.status(jobId)
    const found = (await readLog().catch(() => null)) ?? (await readStore().catch(() => null))
    if (found !== null || (isActive(status) && !isLast)) return found
    const lastLine = output.text.trimEnd().split('\n').at(-1)
    const what = isActive(status)
      ? `no report within ${timeoutMs / 1000} s`
      : `the job ended as "${status.state}"`
    throw new Error(
      [what, status.reason, lastLine && `its last line: ${lastLine}`, status.pageUrl]
        .filter(Boolean)
        .join('; '),
    )
  })

  const advice = { log: ADVICE.log, store: storeAdvice(artifactUrl) }
  const arrives = (step: 'log' | 'store', read: typeof readLog, message: string): Promise<Finding> =>
    poll(Math.min(timeoutMs, SECOND_WAY_MS), signal, async (isLast) => {
      try {
        if ((await read()) !== null) return passed(step, message)
        // A network file system may hide a new file for a while.
        return isLast ? failed(step, 'files that the job wrote are not visible here', advice[step]) : null
      } catch (error) {
        return failed(step, messageOf(error), advice[step])
      }
    })
  tell(await arrives('log', readLog, 'the output of the job arrives'))
  tell(pythonFinding(report))
  tell(packagesFinding(report))
  if (report.store.error === null)
    tell(await arrives('store', readStore, `the job reads and writes ${storePlaceOf(artifactUrl)}`))
  else tell(failed('store', `on ${report.host}: ${report.store.error}`, advice.store))
  if (report.session !== null) tell(sessionFinding(report.session, report.spark))
}

async function stop({ driver, timeoutMs, signal, tell }: DriverCheck, jobId: string): Promise<void> {
  await driver.stop(jobId)
  const { state } = await poll(timeoutMs, signal, async (isLast) => {
    const status = await driver.status(jobId)
    return isActive(status) && !isLast ? null : status
  })
  if (state !== 'stopped') throw new Error(`after the stop request, the job is "${state}"`)
  tell(passed('stop', 'the job was stopped'))
}

/** Asks until the answer is not null. When the time is over, `ask` is told so and has to answer or throw. */
async function poll<T>(
  timeoutMs: number,
  signal: AbortSignal,
  ask: (isLast: boolean) => Promise<T | null>,
): Promise<T> {
  const deadline = performance.now() + timeoutMs
  for (;;) {
    const answer = await ask(performance.now() >= deadline)
    if (answer !== null) return answer
    await delay(POLL_MS, undefined, { signal })
  }
}
