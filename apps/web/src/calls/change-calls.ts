/** Retries or revokes many calls. The server goes on by itself, so the page may be closed. */
import type { TaskCallChangesView, TaskCallFilter, TaskCallOutcomeView } from '@celeriac/contracts/http'
import { api } from '../api/client.ts'

export type CallChange = { readonly action: 'retry' | 'revoke' } & (
  | { readonly ids: readonly string[] }
  | { readonly filter: TaskCallFilter }
)

export interface ChangeOptions {
  readonly fromRepr: boolean
  readonly detach: boolean
  readonly queue: string
  readonly terminate: boolean
}

/** The limit of the API. */
const idsPerRequest = 500

type Selection = { readonly ids: string[] } | { readonly filter: TaskCallFilter }

function send(
  { action }: CallChange,
  { fromRepr, detach, queue, terminate }: ChangeOptions,
  body: Selection & { readonly dry_run?: true; readonly background?: true },
): Promise<TaskCallChangesView> {
  return action === 'retry'
    ? api.retryTaskCalls({ ...body, from_repr: fromRepr, detach, queue: queue.trim() || undefined })
    : api.revokeTaskCalls({ ...body, terminate })
}

/** Sends all requests at once, and returns their first pages. One that fails does not hide the others. */
export async function startChange(
  change: CallChange,
  options: ChangeOptions,
): Promise<{ readonly pages: TaskCallChangesView[]; readonly error: unknown }> {
  const selections: Selection[] = 'filter' in change ? [{ filter: change.filter }] : []
  for (let from = 0; 'ids' in change && from < change.ids.length; from += idsPerRequest)
    selections.push({ ids: change.ids.slice(from, from + idsPerRequest) })
  const results = await Promise.allSettled(
    selections.map((selection) => send(change, options, { ...selection, background: true })),
  )
  return {
    pages: results.flatMap((each) => (each.status === 'fulfilled' ? each.value : [])),
    error: results.find((each) => each.status === 'rejected')?.reason,
  }
}

export async function previewChange(
  change: CallChange,
  options: ChangeOptions,
): Promise<TaskCallChangesView> {
  if ('filter' in change) return send(change, options, { filter: change.filter, dry_run: true })
  const first = await send(change, options, { ids: change.ids.slice(0, idsPerRequest), dry_run: true })
  return { ...first, matched: change.ids.length }
}

export const isChanged = ({ outcome }: TaskCallOutcomeView): boolean =>
  outcome === 'retried' || outcome === 'revoked'
