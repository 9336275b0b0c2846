import { usesSpark, type OperatorAttempt, type Resources } from '@celeriac/core'
import type { JobRequest, JobResources } from './driver.ts'
import type { JobContext } from './job-context.ts'
import { checkConf } from './operator-conf.ts'

/** Packs an attempt and says what its job asks of the platform. */
export async function buildRequest({
  attempt,
  record,
  job,
  platform,
  pack,
}: JobContext): Promise<JobRequest> {
  const { folder } = record
  const conf = checkConf(platform, attempt.conf, (text) => job.note(text))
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
      ...(record.isStaged && { stage: { next: attempt.stage?.next ?? [] } }),
    }),
    env: platform.env ?? {},
    resources: attempt.jobResources ? toJobResources(attempt.jobResources) : {},
    conf,
    requirements: listRequirements(attempt),
    usesSpark: usesSpark(attempt.algoName),
  }
}

function listRequirements({ algoName, params: { requirements } }: OperatorAttempt): readonly string[] {
  if (algoName !== 'algo_local_python' || !Array.isArray(requirements)) return []
  return requirements.filter((each) => typeof each === 'string')
}

const toJobResources = ({ milliCpu, memoryMib, gpu }: Resources): JobResources => ({
  ...(milliCpu > 0 && { cores: milliCpu / 1_000 }),
  ...(memoryMib > 0 && { memoryMib }),
  ...(gpu > 0 && { gpus: gpu }),
})
