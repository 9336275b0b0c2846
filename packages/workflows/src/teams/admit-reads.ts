/** The rules that keep a private team's data from other people, and from the runs of other teams. They throw AUTH_FORBIDDEN. */
import {
  AppError,
  filledOperator,
  privateObjectError,
  type DagPlan,
  type EventSource,
  type HiddenTeams,
  type JsonObject,
  type Owned,
  type Ownership,
  type RunHead,
  type Store,
} from '@celeriac/core'
import type { PlannedRun } from './plan-uses.ts'

/** The HTTP pipeline adds `hiddenTeams` to the requests of callers who have any. */
export interface ReaderDeps extends HiddenTeams {
  readonly store: Store
}

export interface PinnedRun extends PlannedRun {
  readonly datasets: RunHead['datasets']
}

/** A DAG may also be given by its id or a former name. */
async function findPrivateOwners(objects: readonly Owned[], store: Store): Promise<Ownership[]> {
  const owners = (await store.findOwners(objects.filter(({ kind }) => kind !== 'dag'))).filter(
    ({ isPrivate }) => isPrivate,
  )
  for (const { kind, name } of objects) {
    const dag = kind === 'dag' ? await store.findDagOwner(name) : null
    if (dag?.isPrivate) owners.push({ kind, name: dag.name, team: dag.team })
  }
  return owners
}

/** Returns null if the caller may read the object, or it does not exist. */
export async function findReadRefusal(
  object: Owned,
  { store, hiddenTeams }: ReaderDeps,
): Promise<AppError | null> {
  if (hiddenTeams === undefined) return null
  const [owned] = await findPrivateOwners([object], store)
  return owned !== undefined && hiddenTeams.includes(owned.team)
    ? privateObjectError(owned, owned.team)
    : null
}

export async function requireReader(objects: readonly Owned[], deps: ReaderDeps): Promise<void> {
  for (const object of objects) {
    const refusal = await findReadRefusal(object, deps)
    if (refusal !== null) throw refusal
  }
}

/** The team of the work decides, not the person: a member of two teams must not copy private data into the other by mistake. */
export async function requireUsable(
  objects: readonly Owned[],
  teams: readonly string[],
  store: Store,
): Promise<void> {
  const foreign = (await findPrivateOwners(objects, store)).find(({ team }) => !teams.includes(team))
  if (foreign !== undefined) throw privateObjectError(foreign, foreign.team, teams[0])
}

export const objectOfSource = (source: EventSource): Owned =>
  'dag' in source
    ? { kind: 'dag', name: source.dag }
    : 'drift' in source
      ? { kind: 'model', name: source.drift }
      : { kind: 'dataset', name: String(source.dataset) }

export const listPinnedObjects = (pins: RunHead['datasets']): Owned[] =>
  Object.entries(pins).flatMap(([key, pin]): Owned[] => {
    if (/^\d+$/.test(key)) return [{ kind: 'dataset', name: key }]
    const name = key.startsWith('model:') ? (pin as JsonObject)['name'] : undefined
    return typeof name === 'string' ? [{ kind: 'model', name }] : []
  })

/** Workers find data sets and models only through a run's pins, so this also covers names that operators compute. */
export async function admitInputs(plan: DagPlan, run: PinnedRun, team: string, store: Store): Promise<void> {
  await requireUsable(
    [...listPinnedObjects(run.datasets), ...(await findScoredModels(plan, run, store))],
    [team],
    store,
  )
}

/** A batch prediction takes the path of its model instead of a pin. Only the path of a registered version has a known owner. */
async function findScoredModels(
  { operators }: DagPlan,
  { id, context }: PlannedRun,
  store: Store,
): Promise<Owned[]> {
  const scorers = operators.filter(({ algoName }) => algoName === 'algo_local_model_batch_predict')
  if (scorers.length === 0 || (await store.readPrivacy()).privateTeams.length === 0) return []
  const models: Owned[] = []
  for (const operator of scorers) {
    const { params } = context ? filledOperator(operator, { id, context }) : operator
    const { deployment, model_name: name, model_version: version } = params
    const model =
      typeof name === 'string' && typeof version === 'number'
        ? await store.findModelVersion({ name, version })
        : null
    if (model === null || model.uri !== deployment)
      throw new AppError(
        'AUTH_FORBIDDEN',
        `operator ${operator.id} loads a model by a path that may be a private team's; give the matching model_name and model_version, or use load_model and model_predict`,
      )
    models.push({ kind: 'model', name: model.name })
  }
  return models
}
