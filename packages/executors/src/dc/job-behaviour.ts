import { messageOf } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { ExecutorBehaviour } from '../own/behaviour.ts'
import type { JobContext, PlatformContext } from './job-context.ts'
import { failureOfStatus, JobFailure } from './job-failure.ts'
import { createRecord, findRecord, holderOf, resultOf, type JobOutcome } from './job-record.ts'
import { JobView } from './job-view.ts'
import { probePlatform } from './probe-platform.ts'
import { findHostJob } from './stage.ts'
import { SubmissionLine } from './submission-line.ts'
import { isAway, pauses, unlessAborted, waitForStore } from './waiting.ts'
import { awaitEnd, watchJob, type WatchedEnd } from './watch-job.ts'

/**
 * Runs attempts as jobs of one platform: record → room → submit → job id stored → watch → outcome. Every attempt looks
 * for a record first, not only one that was delivered before: a scheduler that took over sends a message anew, and an
 * attempt that replaces a leased one is new altogether.
 */
export function jobBehaviour(shared: PlatformContext, logger: Logger): ExecutorBehaviour {
  const { platform, driver, meter } = shared
  const line = new SubmissionLine()
  let stopProbing: (() => void) | undefined
  return {
    start: () => {
      stopProbing = probePlatform(shared, logger)
      return Promise.resolve()
    },
    stop: () => {
      stopProbing?.()
      return driver.close()
    },
    execute: (attempt, job) => {
      job.started()
      const view = new JobView(job, platform.name, meter)
      return view.during(async () => resultOf(await runAttempt({ ...shared, attempt, job, view }, line)))
    },
  }
}

async function runAttempt(parts: Omit<JobContext, 'record'>, line: SubmissionLine): Promise<JobOutcome> {
  const { attempt, platform, job, clock, timing } = parts
  const retry = waitForStore(job, clock, timing)
  const found = await findRecord(attempt, retry)
  const record = found ?? (await createRecord(attempt, platform, retry))
  const { folder } = record
  if ((await holderOf(folder)) < attempt.attempt) await folder.write('holder', String(attempt.attempt))
  const context = { ...parts, record }
  try {
    const end = await unlessAborted(followJob(context, line, found !== null), job.stopSignal)
    if ('outcome' in end) return end.outcome
    const reason = await folder.read('stop')
    if (reason === null) throw failureOfStatus(platform.name, end.status, end.lastLine)
    if (folder.attempt === attempt.attempt)
      throw new JobFailure({ code: 'TASK_CANCELLED', message: `the job was stopped: ${reason}` }, true)
  } catch (error) {
    // A retry replaces the operator's error, while the log of this attempt stays.
    if (!job.stopSignal.aborted) job.note(messageOf(error))
    await leaveJob(context, messageOf(error))
    throw error
  }
  // The earlier attempt's worker stopped the job just as it was adopted. That is no failure of this attempt.
  return runAttempt(parts, line)
}

async function followJob(
  context: JobContext,
  line: SubmissionLine,
  wasRecorded: boolean,
): Promise<WatchedEnd> {
  const adopted = wasRecorded ? await adoptJob(context) : null
  return adopted ?? watchJob(context, await line.submit(context))
}

/** Follows the job that another worker submitted. Null: none has come as far as the operator, so one is submitted. */
async function adoptJob(context: JobContext): Promise<WatchedEnd | null> {
  const { platform, record, job, meter } = context
  const { folder } = record
  const jobId = (await folder.read('job_id')) ?? (await lookUpJob(context)) ?? (await findHostJob(record))
  if (jobId === null && !(await folder.has('claim'))) return null
  meter.adopted()
  job.note(
    `adopted the job of attempt ${folder.attempt} on ${platform.name}${jobId === null ? '' : `: ${jobId}`}`,
  )
  const end = await watchJob(context, jobId)
  // Spark fetches the code from the worker that submitted, so that worker's death loses a job that had not begun.
  const isLost = 'status' in end && ['lost', 'unknown'].includes(end.status.state)
  return isLost && !(await folder.has('claim')) ? null : end
}

async function lookUpJob({ driver, record, view, job, clock, timing }: JobContext): Promise<string | null> {
  for (const pause = pauses(clock, timing, job.stopSignal); ; await pause()) {
    try {
      const jobId = await driver.adopt(record.attemptId)
      if (jobId !== null) await record.folder.write('job_id', jobId)
      return jobId
    } catch (error) {
      if (!isAway(error)) throw error
      view.waits('waiting_for_platform', error.message)
    }
  }
}

/** The attempt ends without an outcome. Its job is stopped, unless another attempt or worker goes on with it. */
async function leaveJob(context: JobContext, reason: string): Promise<void> {
  const { record, driver, job } = context
  const { folder } = record
  if (job.isHandedBack() || (await hasSuccessor(context))) {
    job.note('the job is left to the next worker')
    return
  }
  // Either way is enough: the file works without the platform, and the platform works without the store.
  let isShared = false
  try {
    await folder.askToStop(reason)
    isShared = record.isStaged && (await folder.has('claim'))
  } catch (error) {
    job.note(`the job could not be asked to stop: ${messageOf(error)}`)
  }
  const jobId = await folder.read('job_id').catch(() => driver.adopt(record.attemptId))
  if (jobId === null) return
  // The job of a stage kills this attempt itself, and may be running others.
  if (!isShared)
    await driver
      .stop(jobId)
      .catch((error: unknown) =>
        job.note(`the platform could not be asked to stop the job: ${messageOf(error)}`),
      )
  await awaitEnd(context, jobId)
}

/** When a lease expires, the engine revokes the attempt and sends its successor in one go. Either may arrive first. */
async function hasSuccessor({ attempt, record, job, clock, timing }: JobContext): Promise<boolean> {
  const isRevoked = job.stopSignal.aborted && !job.killSignal.aborted
  if (isRevoked)
    await new Promise<void>((resolve) => {
      clock.after(timing.successorMs, resolve)
    })
  // Without an answer the job is stopped. A successor then submits a new one, while an orphan would keep its cores.
  return (await holderOf(record.folder).catch(() => 0)) > attempt.attempt
}
