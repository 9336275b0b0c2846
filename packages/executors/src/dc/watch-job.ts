import { messageOf } from '@celeriac/core'
import type { JobStatus } from './driver.ts'
import type { JobContext } from './job-context.ts'
import { JobOutputCopy } from './job-output.ts'
import { progressOf, readOutcome, type JobOutcome } from './job-record.ts'
import { pauses } from './waiting.ts'

/** How a job ended: with the outcome that it left, or with no more than the platform's word. */
export type WatchedEnd =
  | { readonly outcome: JobOutcome }
  | { readonly status: JobStatus; readonly lastLine: string }

type Sighting = JobStatus | { readonly state: 'away'; readonly reason: string; readonly pageUrl?: never }

export const isActive = ({ state }: Sighting): boolean => state === 'waiting' || state === 'running'

/** Follows a job to its end. One without an id is followed by its files alone. */
export async function watchJob(context: JobContext, jobId: string | null): Promise<WatchedEnd> {
  const { record, view, job, clock, timing } = context
  const { folder } = record
  const output = jobId === null && !record.isStaged ? null : new JobOutputCopy(context, jobId ?? '')
  const pause = pauses(clock, timing, job.stopSignal)
  let heard: { pulse: string | null; at: number } = { pulse: null, at: clock.now() }
  for (; ; await pause()) {
    // The platform is asked first: a job that has ended by then has written all that it ever will.
    const status = await sight(context, jobId)
    const outcome = await readOutcome(context.record)
    const pulse = await folder.read('pulse')
    if (pulse !== heard.pulse) heard = { pulse, at: clock.now() }
    view.locate(jobId, status.pageUrl)
    if (outcome !== null) {
      view.runs(progressOf(pulse, folder))
      // Its last lines may still be on their way.
      if (jobId !== null && isActive(status)) await awaitEnd(context, jobId)
      await output?.copyRest()
      return { outcome }
    }
    if (status.state === 'away') {
      view.waits('waiting_for_platform', status.reason)
      continue
    }
    if (!isActive(status)) {
      // The platform may have forgotten a job that works on, or speak of a double that gave way to the first job.
      const mayLive = await folder.has(status.state === 'unknown' ? 'claim' : 'double')
      if (!mayLive || clock.now() - heard.at > timing.silenceMs) {
        await output?.copyRest()
        if (record.isStaged && jobId !== null && !(await folder.has('ended'))) await output?.copyJobOutput()
        return { status, lastLine: output?.lastLine ?? '' }
      }
    }
    if (status.state === 'waiting' || pulse === null) view.waits('pending', status.reason)
    else view.runs(progressOf(pulse, folder))
    if (isActive(status)) await output?.copySome()
  }
}

/** Gives the platform a short while to see the end of a job. */
export async function awaitEnd(context: JobContext, jobId: string): Promise<void> {
  const { clock, timing } = context
  const deadline = clock.now() + timing.endMs
  const pause = pauses(clock, timing, new AbortController().signal)
  while (clock.now() < deadline && isActive(await sight(context, jobId))) await pause()
}

/** A refusal, such as that of a token that has expired, says as little about the job as no answer does. */
export async function sightJob({ driver }: JobContext, jobId: string | null): Promise<Sighting> {
  try {
    return jobId === null ? { state: 'unknown' } : await driver.status(jobId)
  } catch (error) {
    return { state: 'away', reason: messageOf(error) }
  }
}

/** An attempt of a stage ends before its job does. */
async function sight(context: JobContext, jobId: string | null): Promise<Sighting> {
  const { isStaged, folder } = context.record
  const status = await sightJob(context, jobId)
  const reason = isStaged ? await folder.read('ended') : null
  return reason === null ? status : { ...status, state: 'finished', reason }
}
