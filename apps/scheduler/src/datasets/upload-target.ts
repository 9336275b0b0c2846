/** Decides which data set an upload creates or adds a version to. Within a team, a name is one data set. */
import { avoidDigitName, datasetNameOf } from '@celeriac/contracts'
import { AppError, defaultTeam, type DatasetRecord, type Store } from '@celeriac/core'
import { claimObject, findReplacedId, findUploadedId, type GuardDeps } from '@celeriac/workflows'

export interface TargetQuery {
  readonly id?: number | string | undefined
  readonly name?: string | undefined
  readonly replace: boolean
  readonly unique_name?: boolean
}

interface UploadTarget {
  /** Undefined stands for the next free id. */
  readonly id: number | undefined
  readonly name: string | undefined
  /** The version that the upload replaces. */
  readonly old: DatasetRecord | undefined
  readonly replace: boolean
}

/** Returns the owning team. An early refusal saves the sender a large upload; the store checks again when it counts. */
export async function claimUpload(
  { id, replace }: TargetQuery,
  deps: GuardDeps,
): Promise<string | undefined> {
  if (typeof id !== 'number') return claimObject(null, deps)
  const team = await claimObject({ kind: 'dataset', name: String(id) }, deps)
  const [taken] = replace ? [] : await deps.store.findDatasets([id])
  if (taken === undefined) return team
  throw new AppError(
    'CONFLICT_DATASET_EXISTS',
    'a data set with this id exists; pass replace=true (--replace) to replace it',
    { details: { id, name: taken.name } },
  )
}

export async function chooseTarget(
  query: TargetQuery,
  fileName: string | null,
  team: string | undefined,
  store: Store,
): Promise<UploadTarget> {
  const scope = { store, teams: [team ?? defaultTeam] }
  const given = avoidDigitName(query.name ?? datasetNameOf(fileName ?? '')) || undefined
  const reference = query.id ?? given
  const isByName = typeof reference === 'string' && query.unique_name !== true
  const id = isByName
    ? await findUploadedId(reference, scope)
    : typeof reference === 'number'
      ? reference
      : undefined
  const replace = isByName || (id !== undefined && query.replace)
  const [old] = id !== undefined && replace ? await store.findDatasets([id]) : []
  // Only an upload that gives both an id and a name renames a data set.
  const isRenaming = query.id !== undefined && query.name !== undefined
  const wanted = isRenaming ? given : (old?.name ?? (typeof reference === 'string' ? reference : given))
  // A new data set that is named apart from its reference must not replace the owner of that name.
  if (id === undefined) return { id, name: wanted, old, replace: replace && wanted === reference }
  const isFree =
    wanted === undefined || wanted === old?.name || (await findReplacedId(wanted, scope)) === undefined
  if (isFree) return { id, name: wanted, old, replace }
  return { id, name: old?.name ?? `${wanted.slice(0, 180)}-${id}`, old, replace }
}

/** An upload without a name replaces nothing, because the same bytes may be read with other options. */
export async function makeUpName(
  sha256: string,
  team: string | undefined,
  { store, newId }: { readonly store: Store; readonly newId: () => string },
): Promise<string> {
  const name = `dataset-${sha256.slice(0, 12)}`
  const isFree = (await findReplacedId(name, { store, teams: [team ?? defaultTeam] })) === undefined
  return isFree ? name : `${name}-${newId().slice(-8)}`
}
