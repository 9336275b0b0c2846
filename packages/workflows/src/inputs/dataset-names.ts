/** Turns the names of data sets into ids. Plans, schedules, ownership checks and workers see only ids. */
import { matchDatasetName, stripTableExtension } from '@celeriac/contracts'
import { AppError, defaultTeam, type DatasetRecord, type NamedDataset, type Store } from '@celeriac/core'
import { createHash } from 'node:crypto'
import { requireReader, type ReaderDeps } from '../teams/admit-reads.ts'

export interface NameDeps extends ReaderDeps {
  readonly teamGuard?: { readonly homeTeams: readonly string[] } | undefined
}

export interface NameScope {
  readonly store: Store
  /** Their data sets take precedence. */
  readonly teams: readonly string[]
  /** Ignores the data sets of other teams. */
  readonly isOwnOnly?: boolean
  /** The names that the documents of this request are going to write. */
  readonly planned?: ReadonlySet<string>
}

export const isDatasetName = (value: unknown): value is string =>
  typeof value === 'string' && !/^\d+$/.test(value)

export const scopeOfCaller = ({ store, teamGuard }: NameDeps): NameScope => ({
  store,
  teams: teamGuard?.homeTeams ?? [defaultTeam],
})

/** The names in a DAG mean the same whoever submits it. */
export async function findDagScope(idOrName: string, deps: NameDeps): Promise<NameScope> {
  const owner = await deps.store.findDagOwner(idOrName)
  return owner === null ? scopeOfCaller(deps) : { store: deps.store, teams: [owner.team] }
}

/** An id is returned unchecked. Throws NOT_FOUND_DATASET, VALIDATION_DATASET_AMBIGUOUS. */
export async function resolveDatasetId(reference: number | string, scope: NameScope): Promise<number> {
  if (!isDatasetName(reference)) return Number(reference)
  const { store, teams } = scope
  const all = await store.findNamedDatasets(stripTableExtension(reference))
  const own = all.filter(({ team }) => teams.includes(team))
  if (teams.length > 0 && !own.some(({ name }) => name === reference)) {
    const id = await allotDatasetId(reference, scope)
    if (scope.planned?.has(reference) || (await store.isDatasetWritten(id))) return id
  }
  const id =
    pickOnly(reference, matchDatasetName(own, reference)) ??
    (scope.isOwnOnly ? undefined : pickOnly(reference, matchDatasetName(all, reference)))
  if (id !== undefined) return id
  const [foreign] = matchDatasetName(all, reference)
  const message =
    foreign === undefined
      ? `there is no data set named "${reference}"; see celeriac datasets list, or upload it with celeriac datasets add FILE`
      : `the data set "${reference}" belongs to the team ${foreign.team}; pass its id, ${foreign.id}`
  throw new AppError('NOT_FOUND_DATASET', message, { details: { name: reference } })
}

/** Throws NOT_FOUND_DATASET, VALIDATION_DATASET_AMBIGUOUS, AUTH_FORBIDDEN. */
export async function findDataset(reference: number | string, deps: NameDeps): Promise<DatasetRecord> {
  const id = await resolveDatasetId(reference, scopeOfCaller(deps))
  await requireReader([{ kind: 'dataset', name: String(id) }], deps)
  const [dataset] = await deps.store.findDatasets([id])
  if (dataset !== undefined) return dataset
  throw new AppError('NOT_FOUND_DATASET', 'there is no such data set', { details: { id } })
}

/** Only the exact name in one's own team may be replaced. Throws VALIDATION_DATASET_AMBIGUOUS. */
export async function findReplacedId(name: string, { store, teams }: NameScope): Promise<number | undefined> {
  const all = await store.findNamedDatasets(name)
  return pickOnly(
    name,
    all.filter((each) => each.name === name && teams.includes(each.team)),
  )
}

/** The id that `write_dataset` uses for a name. Throws CONFLICT_DATASET_EXISTS rather than replace an upload. */
export async function resolveWrittenId(name: string, scope: NameScope): Promise<number> {
  const allotted = await allotDatasetId(name, scope)
  const id = (await findReplacedId(name, scope)) ?? allotted
  if (id === allotted || (await scope.store.findDatasetWriter(id)) !== null) return id
  throw new AppError(
    'CONFLICT_DATASET_EXISTS',
    `the data set "${name}" is an upload, and a run would replace it; choose another name, or confirm with id: ${id}`,
  )
}

export const firstAllottedId = 1_000_000_000

/**
 * Derives the id of a data set that has yet to be written from its team and name. Its writers and readers thus agree
 * on the id without storing anything, also in previews and in concurrent requests.
 */
export async function allotDatasetId(name: string, { store, teams }: NameScope): Promise<number> {
  const [team = defaultTeam] = teams
  const hash = createHash('sha256').update(`${team}\0${name}`).digest()
  for (let id = firstAllottedId + (hash.readUInt32BE() % firstAllottedId); ; id += 1) {
    if ((await store.findDatasets([id])).length === 0) return id
    const named = await store.findNamedDatasets(name)
    if (named.some((each) => each.id === id && each.name === name && each.team === team)) return id
  }
}

const mostListed = 10

function pickOnly(reference: string, found: readonly NamedDataset[]): number | undefined {
  if (found.length < 2) return found[0]?.id
  const shown = found.slice(0, mostListed)
  const listed = shown.map(({ id, team, createdAt }) => {
    const added = new Date(createdAt).toISOString().slice(0, 16).replace('T', ' ')
    return `${id} (${team === defaultTeam ? '' : `team ${team}, `}added ${added} UTC)`
  })
  throw new AppError(
    'VALIDATION_DATASET_AMBIGUOUS',
    `${found.length} data sets are named "${reference}"; use one of the ids ${listed.join(', ')}`,
    { details: { candidates: shown.map(({ id, name, team }) => ({ id, name, team })) } },
  )
}
