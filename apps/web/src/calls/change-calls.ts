/** Retries or revokes many calls, one request after the other. */
import type { TaskCallChangesView, TaskCallFilter, TaskCallOutcomeView } from '@celeriac/contracts/http'
import { api } from '../api/client.ts'

export type CallChange = { readonly action: 'retry' | 'revoke' } & (
  { readonly ids: readonly string[] } | { readonly filter: TaskCallFilter }
)

export interface ChangeOptions {
  readonly fromRepr: boolean
  readonly detach: boolean
  readonly queue: string
  readonly terminate: boolean
}

/** The limit of the API. */
const idsPerRequest = 500

/** Yields the answer to each request. A dry run is usually left after the first. */
export async function* sendChange(
  change: CallChange,
  { fromRepr, detach, queue, terminate }: ChangeOptions,
  isDryRun: boolean,
): AsyncGenerator<TaskCallChangesView, void> {
  const send = (selection: { ids: string[] } | { filter: TaskCallFilter; cursor: string | undefined }) => {
    const body = { ...selection, dry_run: isDryRun }
    return change.action === 'retry'
      ? api.retryTaskCalls({ ...body, from_repr: fromRepr, detach, queue: queue.trim() || undefined })
      : api.revokeTaskCalls({ ...body, terminate })
  }
  if ('ids' in change) {
    for (let from = 0; from < change.ids.length; from += idsPerRequest) {
      const answer = await send({ ids: change.ids.slice(from, from + idsPerRequest) })
      yield { ...answer, matched: change.ids.length }
    }
    return
  }
  let cursor: string | undefined
  do {
    const answer = await send({ filter: change.filter, cursor })
    yield answer
    cursor = answer.next_cursor ?? undefined
  } while (cursor !== undefined)
}

export async function previewChange(
  change: CallChange,
  options: ChangeOptions,
): Promise<TaskCallChangesView> {
  return (await sendChange(change, options, true).next()).value as TaskCallChangesView
}

export const isChanged = ({ outcome }: TaskCallOutcomeView): boolean =>
  outcome === 'retried' || outcome === 'revoked'
