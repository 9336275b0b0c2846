import type { TaskFailure } from '@celeriac/core'
import type { JobStatus } from './driver.ts'

/** A failure in the form in which `BaseExecutor` reads it from a behaviour. */
export class JobFailure extends Error {
  readonly retryable: boolean

  constructor({ message, ...fields }: TaskFailure, retryable: boolean) {
    super(message)
    Object.assign(this, fields)
    this.retryable = retryable
  }
}

export const fitsNowhere = (platform: string, reason: string): JobFailure =>
  new JobFailure(
    {
      code: 'CONFIG_INVALID',
      message: `the job fits nowhere on ${platform}: ${reason}; lower the operator's resources or the platform's cores and memory_mib, or add machines`,
    },
    false,
  )

/** Why a job that has left no outcome is over. The starter says in its last line what kept it from beginning. */
export function failureOfStatus(
  platform: string,
  { state, reason }: JobStatus,
  lastLine: string,
): JobFailure {
  if (state === 'unschedulable') return fitsNowhere(platform, reason ?? 'the platform cannot schedule it')
  if (state === 'stopped')
    return new JobFailure({ code: 'TASK_CANCELLED', message: `the job was stopped on ${platform}` }, true)
  const isLost = state === 'lost' || state === 'unknown'
  const message = [
    isLost ? `${platform} has lost the job` : `the job on ${platform} ended without a result`,
    reason === undefined ? '' : `: ${reason}`,
    isLost || lastLine === '' ? '' : `; its last line: ${lastLine}`,
  ].join('')
  return new JobFailure({ code: 'TASK_PROCESS_DIED', message }, true)
}
