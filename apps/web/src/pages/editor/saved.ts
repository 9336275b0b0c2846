import type { DagView, ListedDagView } from '@celeriac/contracts/http'
import type { JsonObject, JsonValue } from '@celeriac/core'
import { api } from '../../api/client.ts'
import { objectIn } from '../../document/json.ts'

/** A version of a DAG that the server has stored. */
export interface Saved extends Pick<
  DagView,
  'former_names' | 'project' | 'source_file' | 'archived' | 'team'
> {
  /** Null for a new document. */
  readonly id: string | null
  readonly name: string | null
  /** 0 for a new document. */
  readonly version: number
  readonly text: string
  /** When it was last published, or else stored. */
  readonly at?: string
  /** What the server read in the text. The database does not keep the order of its keys. */
  readonly data?: JsonObject
}

/** The first change writes the outline. */
export const nothingSaved: Saved = { id: null, name: null, version: 0, text: '' }

export const savedOf = ({ id, name, version, source, document, ...dag }: DagView): Saved => ({
  id,
  name,
  version,
  text: source,
  at: dag.publications?.at(-1)?.at ?? dag.created_at,
  data: document as JsonObject,
  former_names: dag.former_names,
  project: dag.project,
  source_file: dag.source_file,
  archived: dag.archived,
  team: dag.team,
})

/** These keys may stand at the top of a document or below `dag`. */
export const readTopKey = (data: JsonObject | undefined, key: 'name' | 'schedule'): JsonValue | undefined =>
  data?.[key] ?? objectIn(data?.['dag'])[key] ?? undefined

/** A DAG can be registered under another name than its document's. It keeps that name until the document's is edited. */
export const targetNameOf = (
  written: string | null,
  { name, data, former_names: former = [] }: Saved,
): string | null =>
  written === null || former.includes(written) || (name !== null && written === readTopKey(data, 'name'))
    ? name
    : written

/** The DAG with this name, and its schedules. Null if there is no such DAG, or it has only drafts. */
export async function findListedDag(name: string, signal: AbortSignal): Promise<ListedDagView | null> {
  // Searching avoids a 404, which browsers log as an error.
  let cursor: string | undefined
  do {
    const page = await api.listDags({ search: name, recent: 1, limit: 50, cursor }, { signal })
    const found = page.items.find((dag) => dag.name === name)
    if (found !== undefined) return found
    cursor = page.next_cursor ?? undefined
  } while (cursor !== undefined)
  return null
}
