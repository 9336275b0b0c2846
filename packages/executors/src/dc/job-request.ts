import { usesSpark } from './choose-platform.ts'
import type { JobRequest } from './driver.ts'
import type { JobContext } from './job-context.ts'

/** Packs an attempt and says what its job asks of the platform. */
export async function buildRequest({
  attempt,
  record,
  job,
  platform,
  pack,
}: JobContext): Promise<JobRequest> {
  const { folder } = record
  return {
    attemptId: record.attemptId,
    title: `${attempt.operatorId} of run ${attempt.runId}`,
    code: await pack({
      task: {
        ...job.task,
        attempt: folder.attempt,
        attempt_id: record.attemptId,
        output_prefix: folder.outputPrefix,
      },
      folder: folder.path,
      soft_time_limit_s: attempt.softTimeLimitS,
      time_limit_s: attempt.timeLimitS,
    }),
    env: platform.env ?? {},
    resources: {},
    usesSpark: usesSpark(attempt.algoName),
  }
}
