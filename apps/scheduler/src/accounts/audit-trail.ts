import type { AccountStore, JsonObject } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { actorOf, type Caller } from '../http/caller.ts'
import type { AuditAction } from '../http/audit-actions.ts'

export interface AuditFact {
  readonly caller: Caller | null
  readonly address: string | null
  readonly action: AuditAction
  readonly outcome?: 'ok' | 'failed'
  /** Id or name of what it was done to. Never a password or token. */
  readonly target: string | null
  readonly details?: JsonObject
  readonly team?: string | undefined
}

export interface AuditTrailDeps {
  readonly store: Pick<AccountStore, 'appendAudit'>
  readonly newId: () => string
  readonly logger: Logger
}

/** Writes who did what, after it was done. */
export class AuditTrail {
  readonly #deps: AuditTrailDeps

  constructor(deps: AuditTrailDeps) {
    this.#deps = deps
  }

  /** Never rejects: what was done is done, and is then told by the log of the process. */
  async record({
    caller,
    address,
    action,
    outcome = 'ok',
    target,
    details = {},
    team,
  }: AuditFact): Promise<void> {
    const { store, newId, logger } = this.#deps
    const actor = actorOf(caller)
    try {
      await store.appendAudit({ id: newId(), actor, action, outcome, target, address, details, team })
    } catch (err) {
      logger.error(
        { err, actor: actor.name, action, outcome, target, remote_address: address },
        'an entry of the audit log was lost: the database did not take it',
      )
    }
  }
}
