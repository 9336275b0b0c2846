import type { JobRequest } from './driver.ts'
import type { JobContext } from './job-context.ts'
import { fitsNowhere } from './job-failure.ts'
import { buildRequest } from './job-request.ts'
import type { JobView } from './job-view.ts'
import { findHostJob, Stage } from './stage.ts'
import { isAway, pauses, unlessAborted } from './waiting.ts'

const canJoin = Symbol('a job of the stage takes attempts')

/**
 * The attempts that wait to submit to one platform, first come first served. One at a time asks for room and submits,
 * so that two never count on the same cores and small jobs do not starve a large one. Who waits holds nothing on the
 * cluster.
 */
export class SubmissionLine {
  readonly #waiting = new Set<JobView>()
  #last: Promise<unknown> = Promise.resolve()

  /** Resolves with the job's id once that is stored, or with null for a job that works under an unknown id. */
  async submit(context: JobContext): Promise<string | null> {
    const request = await buildRequest(context)
    const stage = await Stage.of(context, request)
    // An attempt that can join a job needs no room, so it never waits in line for one that it has not tried.
    for (;;) {
      const joined = (await stage?.join()) ?? null
      if (joined !== null) return joined
      const submitted = await this.#inTurn(context, () => this.#submitWhenPossible(context, request, stage))
      if (submitted !== canJoin) return submitted
    }
  }

  #inTurn<T>({ view, job }: JobContext, work: () => Promise<T>): Promise<T> {
    this.#waiting.add(view)
    const turn = this.#last.then(work)
    this.#last = turn.catch(() => undefined)
    return unlessAborted(turn, job.stopSignal).finally(() => this.#waiting.delete(view))
  }

  async #submitWhenPossible(
    context: JobContext,
    request: JobRequest,
    stage: Stage | null,
  ): Promise<string | null | typeof canJoin> {
    const { driver, platform, record, job, clock, timing, meter } = context
    job.stopSignal.throwIfAborted()
    const pause = pauses(clock, timing, job.stopSignal)
    let isInDoubt = false
    for (; ; await pause()) {
      try {
        // A submission whose answer was lost may have arrived, and then takes the room that it would wait for.
        let jobId = isInDoubt ? await driver.adopt(record.attemptId) : null
        if (jobId === null) {
          if (await record.folder.has('claim'))
            return (await record.folder.read('job_id')) ?? (await findHostJob(record))
          if (!isInDoubt && (await stage?.hasOpenJob())) return canJoin
          const room = await driver.room(request)
          if (room.fits === 'never') throw fitsNowhere(platform.name, room.reason)
          if (room.fits === 'later') {
            for (const view of this.#waiting) view.waits('waiting_for_capacity', room.reason)
            continue
          }
          job.stopSignal.throwIfAborted()
          isInDoubt = true
          const since = clock.now()
          jobId = await driver.submit(request)
          meter.submitted(clock.now() - since)
        }
        await record.folder.write('job_id', jobId)
        await stage?.announce(jobId)
        job.note(`submitted to ${platform.name} as ${jobId}`)
        return jobId
      } catch (error) {
        if (!isAway(error)) throw error
        for (const view of this.#waiting) view.waits('waiting_for_platform', error.message)
      }
    }
  }
}
