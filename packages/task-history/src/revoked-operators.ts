/** Ends the operators whose calls were revoked, because a Python worker without `rpc://` drops such a call silently. */
import type { TaskHistoryStore } from '@celeriac/core'

export interface Revocation {
  readonly ids: readonly string[]
  readonly terminate: boolean
}

export interface RevokedOperatorDeps {
  readonly history: Pick<TaskHistoryStore, 'findCalls'>
  readonly engine: {
    isUnreported(taskId: string): boolean
    reportRevoked(taskId: string, reason: string): void
  }
}

/** Without `terminate`, a call that has started finishes, and its worker reports the outcome. */
export async function endRevokedOperators(
  { ids, terminate }: Revocation,
  { history, engine }: RevokedOperatorDeps,
): Promise<void> {
  const awaited = ids.filter((id) => engine.isUnreported(id))
  if (awaited.length === 0) return
  const calls = terminate ? [] : await history.findCalls(awaited)
  const spared = new Set(
    calls.flatMap(({ taskId, state }) =>
      ['running', 'replaced', 'succeeded'].includes(state) ? taskId : [],
    ),
  )
  for (const id of awaited)
    if (!spared.has(id)) engine.reportRevoked(id, terminate ? 'terminated' : 'revoked')
}
