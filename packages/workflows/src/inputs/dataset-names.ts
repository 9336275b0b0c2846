/** Turns the names of data sets into ids. Plans, schedules, ownership checks and workers see only ids. */
import { matchDatasetName, stripTableExtension } from '@celeriac/contracts'
import {
  AppError,
  defaultTeam,
  type DatasetRecord,
  type HiddenTeams,
  type NamedDataset,
  type Store,
} from '@celeriac/core'
import { createHash } from 'node:crypto'
import { requireReader, type ReaderDeps } from '../teams/admit-reads.ts'

export interface NameDeps extends ReaderDeps {
  readonly teamGuard?: { readonly homeTeams: readonly string[] } | undefined
}

export interface NameScope extends HiddenTeams {
  readonly store: Store
  /** Their data sets take precedence. */
  readonly teams: readonly string[]
  /** Ignores the data sets of other teams. */
  readonly isOwnOnly?: boolean
  /** The id is stored or acted on for good, so it must be the one that later uploads to the name will get. */
  readonly isLasting?: boolean
  /** The names that the documents of this request are going to write. */
  readonly planned?: ReadonlySet<string>
}

export const isDatasetName = (value: unknown): value is string =>
  typeof value === 'string' && !/^\d+$/.test(value)

export const scopeOfCaller = ({ store, teamGuard, hiddenTeams }: NameDeps): NameScope => ({
  store,
  hiddenTeams,
  teams: teamGuard?.homeTeams ?? [defaultTeam],
})

/** The names in a DAG mean the same whoever submits it. */
export async function findDagScope(idOrName: string, deps: NameDeps): Promise<NameScope> {
  const owner = await deps.store.findDagOwner(idOrName)
  return { ...scopeOfCaller(deps), ...(owner !== null && { teams: [owner.team] }) }
}

/** An id is returned unchecked. Throws NOT_FOUND_DATASET, VALIDATION_DATASET_AMBIGUOUS. */
export async function resolveDatasetId(reference: number | string, scope: NameScope): Promise<number> {
  if (!isDatasetName(reference)) return Number(reference)
  const { store, teams } = scope
  const named = await store.findNamedDatasets(stripTableExtension(reference))
  const own = named.filter(({ team }) => teams.includes(team))
  if (teams.length > 0 && !own.some(({ name }) => name === reference)) {
    const id = await allotDatasetId(reference, scope)
    if (scope.planned?.has(reference) || (await store.isDatasetWritten(id))) return id
  }
  const ownId = pickNewest(reference, matchDatasetName(own, reference), scope)
  if (ownId !== undefined) return ownId
  // The whole team reads the refusal of a run, so that mentions no private team at all.
  const hidden = scope.isOwnOnly ? (await store.readPrivacy()).privateTeams : (scope.hiddenTeams ?? [])
  const visible = named.filter(({ team }) => !hidden.includes(team))
  const others = matchDatasetName(visible, reference)
  const id = scope.isOwnOnly ? undefined : pickNewest(reference, others, scope)
  if (id !== undefined) return id
  const [foreign] = others
  const message =
    foreign === undefined
      ? `there is no data set named "${reference}"; see celeriac datasets list, or upload it with celeriac datasets add FILE`
      : `the data set "${reference}" belongs to the team ${foreign.team}; pass its id, ${foreign.id}`
  throw new AppError('NOT_FOUND_DATASET', message, { details: { name: reference } })
}

/** Throws NOT_FOUND_DATASET, VALIDATION_DATASET_AMBIGUOUS, AUTH_FORBIDDEN. */
export async function findDataset(
  reference: number | string,
  deps: NameDeps,
  { isLasting = false } = {},
): Promise<DatasetRecord> {
  const id = await resolveDatasetId(reference, { ...scopeOfCaller(deps), isLasting })
  await requireReader([{ kind: 'dataset', name: String(id) }], deps)
  const [dataset] = await deps.store.findDatasets([id])
  if (dataset !== undefined) return dataset
  throw new AppError('NOT_FOUND_DATASET', 'there is no such data set', { details: { id } })
}

/** The team's data set that gets the next version under exactly this name. */
export async function findReplacedId(name: string, { store, teams }: NameScope): Promise<number | undefined> {
  const all = await store.findNamedDatasets(name)
  return findFirst(all.filter((each) => each.name === name && teams.includes(each.team)))?.id
}

/** The data set that an upload to this name adds a version to. Undefined stands for the next free id. */
export async function findUploadedId(name: string, scope: NameScope): Promise<number | undefined> {
  const stem = stripTableExtension(name)
  const own = (await scope.store.findNamedDatasets(stem)).filter(({ team }) => scope.teams.includes(team))
  // Readers may add or omit a file extension, but sales.csv and sales.json are two names.
  const matches = matchDatasetName(own, name).filter(
    (each) => name === stem || [name, stem].includes(each.name),
  )
  if (matches.length > 0) return findFirst(matches)?.id
  // The upload may be the first data under a name that a DAG is going to write.
  const allotted = await allotDatasetId(name, scope)
  return (await scope.store.isDatasetWritten(allotted)) ? allotted : undefined
}

/**
 * Stored data sets may share a name. A shared name could never be published, so the DAGs and schedules that use it are
 * bound to the data set that had it first, and that one gets the new versions.
 */
const findFirst = (namesakes: readonly NamedDataset[]): NamedDataset | undefined =>
  namesakes.toSorted((a, b) => a.firstFileAt - b.firstFileAt || a.id - b.id)[0]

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

/** `found` is sorted newest first. */
function pickNewest(reference: string, found: readonly NamedDataset[], scope: NameScope): number | undefined {
  const [newest] = found
  if (newest === undefined) return undefined
  const isOneName = found.every(({ name, team }) => name === newest.name && team === newest.team)
  if (isOneName && (!scope.isLasting || findFirst(found) === newest)) return newest.id
  const shown = found.slice(0, mostListed)
  const listed = shown.map(({ id, team, createdAt }) => {
    const added = new Date(createdAt).toISOString().slice(0, 16).replace('T', ' ')
    return `${id} (${team === defaultTeam ? '' : `team ${team}, `}added ${added} UTC)`
  })
  const advice = isOneName ? 'upload the current file under that name, or use' : 'use'
  throw new AppError(
    'VALIDATION_DATASET_AMBIGUOUS',
    `${found.length} data sets are named "${reference}"; ${advice} one of the ids ${listed.join(', ')}`,
    { details: { candidates: shown.map(({ id, name, team }) => ({ id, name, team })) } },
  )
}
