import type { DagView, RegisteredDagView } from '@celeriac/contracts/http'
import type { JsonObject } from '@celeriac/core'
import { api, ApiError } from '../../api/client.ts'

/** The version that the open document began from. */
export interface Saved {
  /** Null: none was saved yet. */
  readonly id: string | null
  readonly name: string | null
  /** 0: none. */
  readonly version: number
  readonly text: string
  /** What the server read in the text. The database does not keep the order of its keys. */
  readonly data?: JsonObject
}

/** The first change writes the outline. */
export const nothingSaved: Saved = { id: null, name: null, version: 0, text: '' }

export const savedOf = ({ id, name, version, source, document }: DagView): Saved => ({
  id,
  name,
  version,
  text: source,
  data: document as JsonObject,
})

/**
 * Registers the text as it is. Throws ApiError: 409 where somebody saved a newer version meanwhile. `isForced` saves over
 * it.
 */
export async function register(
  text: string,
  { name, base }: { readonly name: string; readonly base: number | null },
): Promise<RegisteredDagView> {
  return api.registerDag(text, { name: name === '' ? undefined : name, base_version: base ?? undefined })
}

export const isConflict = (error: unknown): boolean =>
  error instanceof ApiError && error.code === 'CONFLICT_DAG_CHANGED'
