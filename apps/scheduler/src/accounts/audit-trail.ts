import type { AccountStore, JsonObject } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { actorOf, type Caller } from '../http/caller.ts'
import type { AuditSpec } from '../http/route.ts'

/** The actions that handlers, services and the store record by themselves. Routes declare all others. */
export const serviceActions = {
  'auth.register': 'somebody registered, or first used single sign-on',
  'auth.login': 'a user logged in, or failed to',
  'auth.password': 'a user changed their own password, or failed to',
  'auth.logout': 'a login was ended',
  'auth.logout_all': 'all logins of a user were ended',
  'token.create': 'an API token was created',
  'token.revoke': 'a token was revoked',
  'token.revoke_all': 'all tokens and logins were revoked, as after a restore',
  'user.create': 'an admin created a user',
  'user.update': 'an admin changed a user: role, e-mail, password, disabled',
  'dag.preview': 'a document was previewed or checked on data, with its connections and queries',
  'dag.apply': 'a project was applied; each DAG that changed has an entry of its own',
  'code.submit': 'a document with new or changed Python operators was submitted, or refused',
  'bundle.upload': 'new files for Python operators were uploaded, or refused',
  'dataset.replace': 'a run replaced a data set',
} as const

type KnownAction = { readonly action: keyof typeof serviceActions } | Pick<AuditSpec, 'action' | 'text'>

export type AuditFact = KnownAction & {
  readonly caller: Caller | null
  readonly address: string | null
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
