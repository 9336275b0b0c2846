import type { Caller } from '../http/caller.ts'
import type { Route, RouteAnswer } from '../http/route.ts'
import type { AuditTrail } from '../accounts/audit-trail.ts'

interface Change {
  readonly params: unknown
  readonly answered: RouteAnswer
  readonly caller: Caller | null
  readonly address: string
}

/** Puts what a route has changed into the audit log, before the answer is sent. Refused requests have changed nothing. */
export async function recordChange(
  { audit }: Route,
  { params, answered, caller, address }: Change,
  trail: AuditTrail,
): Promise<void> {
  if (audit === undefined) return
  const answer = fieldsOf(answered.body)
  const target = audit.target(fieldsOf(params), answer)
  await trail.record({
    caller,
    address,
    action: audit.action,
    target: typeof target === 'string' || typeof target === 'number' ? String(target) : null,
    details: audit.details?.(answer) ?? {},
  })
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
