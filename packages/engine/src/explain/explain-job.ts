import type { RemoteJob } from '@celeriac/core'
import { reason, type Reason } from './explanation.ts'

/** Where an attempt stands on its compute platform. While it waits, the worker's `message` says for what. */
export function explainJob(
  job: RemoteJob,
  message: string,
): { readonly reason: Reason; readonly next: string } {
  const { platform, id, url } = job
  switch (job.state) {
    case 'waiting_for_platform':
      return {
        reason: reason('platform_away', `it is ${message}`, job),
        next: `${platform} becomes reachable; \`celeriac compute check\` shows what is wrong`,
      }
    case 'waiting_for_capacity':
      return {
        reason: reason('platform_full', `it is ${message}`, job),
        next: `jobs on ${platform} finish, or you add machines`,
      }
    case 'pending':
      return {
        reason: reason('job_pending', `its job is ${message}`, job),
        next: `${platform} starts the job`,
      }
    case 'running': {
      const where = url ?? id
      return {
        reason: reason(
          'job_running',
          `its job is running on ${platform}${where === null ? '' : `: ${where}`}`,
          job,
        ),
        next: 'it finishes',
      }
    }
  }
}
