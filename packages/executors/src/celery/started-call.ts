import { isUnread, type Job, type SettledEnd } from '@celeriac/queue/worker'
import { systemClock, within } from '@celeriac/runtime'
import type { CelerySettler } from './celery-settler.ts'

/** A result backend that is unreachable must not keep a call alive for longer. */
const storingMs = 2_000

/** A call that a Python process has got. */
export class StartedCall {
  readonly job: Job
  readonly id: number
  /** The report of its revocation, once it is being terminated. */
  revocation: Promise<SettledEnd> | undefined
  readonly #startedAt = systemClock.now()

  constructor(job: Job, id: number) {
    this.job = job
    this.id = id
  }

  /** Stores the revocation and only then interrupts the call, so that its cleanup and `task_postrun` read REVOKED. */
  terminate(settler: CelerySettler, pid: number, interrupt: (signal: number) => void): void {
    const { signal } = settler
    const facts = { startedAt: this.#startedAt, pid, isUnread: isUnread(this.job.request) }
    this.revocation ??= settler.report(this.job.delivery, { reason: 'terminated', ...facts })
    void within(storingMs, this.revocation, systemClock).then(() => interrupt(signal))
  }
}

/** As in Celery, a call that outlives its termination stores its own end after the revocation, and is not delivered again. */
export const endAfterRevocation = (revoked: SettledEnd, own: SettledEnd): SettledEnd =>
  own.acknowledgement === 'requeue' ? revoked : { ...own, events: [...revoked.events, ...own.events] }
