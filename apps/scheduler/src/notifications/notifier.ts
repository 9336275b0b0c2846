/**
 * Works off the outbox of notifications. Every scheduler does so, without a leader: claim under a lease, send, settle.
 * If a scheduler dies in between, the lease runs out and the notification is sent again under the same id.
 *
 * Each target has a lane of its own, so a receiver that hangs holds up nobody else.
 */
import type { NotificationTargetView } from '@celeriac/contracts'
import { AppError, type NotificationRecord, type NotificationStore, type TeamStore } from '@celeriac/core'
import { Loop, newId, type Service, isOutage } from '@celeriac/runtime'
import { setMaxListeners } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import type { SendDeps } from './channels/celery-task.ts'
import { chooseFormat, findWebhookProblem } from './channels/webhook-formats.ts'
import type { NotificationMetrics } from './metrics.ts'
import { noticeOf, testNotice, hidePrivateTexts } from './notice.ts'
import { outcomeOf, type Refusal } from './outcome.ts'
import { attemptLimitMs, sendNotice } from './send-notice.ts'
import { defaultRulesOf, type NotificationSettings } from './settings.ts'
import type { Target } from './targets.ts'

export interface NotifierDeps extends SendDeps {
  readonly store: NotificationStore & Pick<TeamStore, 'findDagOwner'>
  readonly settings: NotificationSettings
  readonly metrics: NotificationMetrics
}

const lookEveryMs = 1_000
/** A scheduler without targets can only report that a document names one. */
const lookWithoutTargetsMs = 60_000
const attemptsAtOnce = 8
const leaseMs = 3 * attemptLimitMs
const deadlinesAtOnce = 100
/** It is tried again, since an administrator may be adding the target to one scheduler after the other. */
const unknownTarget: Refusal = { error: 'there is no such target in CELERIAC_NOTIFY_TARGETS' }

export class Notifier implements Service {
  readonly name = 'notifier'
  readonly #deps: NotifierDeps
  readonly #targets: ReadonlyMap<string, Target>
  readonly #loop = new Loop()
  /** Names that are not configured share the lane `undefined`, so documents cannot multiply the lanes. */
  readonly #lanes = new Map<Target | undefined, Promise<void>>()

  constructor(deps: NotifierDeps) {
    this.#deps = deps
    this.#targets = new Map(Object.entries(deps.settings.notifyTargets ?? {}))
    // Every attempt under way listens to it.
    setMaxListeners(0, this.#loop.signal)
  }

  get targets(): NotificationTargetView[] {
    return Array.from(this.#targets, ([name, target]) => {
      const format = target.kind === 'webhook' ? chooseFormat(target) : 'celeriac'
      return { name, kind: target.kind, ...(format !== 'celeriac' && { format }), on: target.on }
    })
  }

  async start(): Promise<void> {
    const { store, settings, clock, logger } = this.#deps
    for (const [name, target] of this.#targets) {
      const reason = target.kind === 'webhook' ? findWebhookProblem(target) : null
      if (reason !== null) logger.warn({ target: name, reason }, 'notifications to a target may not arrive')
    }
    const rules = defaultRulesOf(settings)
    const replaced = await store.setNotificationDefaults(rules)
    if (replaced !== null && !isDeepStrictEqual(replaced, rules))
      logger.warn({ replaced, rules }, 'the settings of this scheduler change who is notified for all DAGs')
    const pauseMs = this.#targets.size > 0 ? lookEveryMs : lookWithoutTargetsMs
    this.#loop.start(clock, pauseMs, async () => {
      await this.#openLanes().catch((err: unknown) => this.#report(err))
      return pauseMs
    })
  }

  async stop(): Promise<void> {
    await this.#loop.stop()
    await Promise.all(this.#lanes.values())
  }

  /** Tries what is due, and resolves when all lanes have ended. */
  async runOnce(): Promise<void> {
    await this.#openLanes()
    await Promise.all(this.#lanes.values())
  }

  /** Sends a test message once, past the outbox. Throws NOT_FOUND_NOTIFICATION. */
  async test(name: string): Promise<Refusal | null> {
    const target = this.#targets.get(name)
    if (target === undefined)
      throw new AppError('NOT_FOUND_NOTIFICATION', unknownTarget.error, { details: { target: name } })
    return sendNotice(
      target,
      testNotice(newId(), name, this.#deps.clock.now()),
      this.#deps,
      this.#loop.signal,
    )
  }

  async #openLanes(): Promise<void> {
    const { store, metrics } = this.#deps
    await store.expireRunDeadlines({ limit: deadlinesAtOnce })
    const { dueTargets, oldestMs } = await store.readNotificationBacklog()
    metrics.oldestPending.set(oldestMs / 1_000)
    for (const name of dueTargets) {
      const target = this.#targets.get(name)
      if (this.#lanes.has(target)) continue
      const names = target === undefined ? dueTargets.filter((due) => !this.#targets.has(due)) : [name]
      const lane = this.#drain(names)
        .catch((err: unknown) => this.#report(err))
        .finally(() => this.#lanes.delete(target))
      this.#lanes.set(target, lane)
    }
  }

  async #drain(names: readonly string[]): Promise<void> {
    for (const target of names)
      while (!this.#loop.signal.aborted) {
        const claimed = await this.#deps.store.claimNotifications({ target, limit: attemptsAtOnce, leaseMs })
        await Promise.all(
          claimed.map((each) => this.#attempt(each).catch((err: unknown) => this.#report(err))),
        )
        if (claimed.length < attemptsAtOnce) break
      }
  }

  async #attempt(claimed: NotificationRecord): Promise<void> {
    const { store, settings, metrics, logger } = this.#deps
    const { id, runId, event, attempts } = claimed
    const target = this.#targets.get(claimed.target)
    const owner = await store.findDagOwner(claimed.run.dag)
    const run = owner?.isPrivate ? hidePrivateTexts(claimed.run, owner.team) : claimed.run
    const notice = noticeOf({ ...claimed, run }, settings.publicUrl ?? null)
    const refusal =
      target === undefined ? unknownTarget : await sendNotice(target, notice, this.#deps, this.#loop.signal)
    const outcome = outcomeOf(refusal, attempts, Math.random())
    await store.settleNotification(claimed, outcome)
    metrics.attempts.inc({ outcome: outcome.state === 'pending' ? 'retried' : outcome.state })
    const fields = {
      run_id: runId,
      notification_id: id,
      event,
      target: claimed.target,
      attempt: attempts,
      reason: refusal?.error,
    }
    if (outcome.state === 'delivered') logger.info(fields, 'notification delivered')
    else if (outcome.state === 'failed') logger.error(fields, 'notification given up')
    else logger.warn(fields, 'notification not delivered; it will be tried again')
  }

  /** The engine reports an outage of the database, and a line each second would add nothing. */
  #report(err: unknown): void {
    this.#deps.logger[isOutage(err) ? 'debug' : 'error']({ err }, 'notifications cannot be worked off')
  }
}
