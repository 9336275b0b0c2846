import type { TeamMoveView } from '@celeriac/contracts'
import { AppError, builtInPoolNames, type Owned, type Store } from '@celeriac/core'
import { findForeignUses, type UseDeps } from './plan-uses.ts'

export const notFoundCodes = {
  dag: 'NOT_FOUND_DAG',
  model: 'NOT_FOUND_MODEL',
  dataset: 'NOT_FOUND_DATASET',
  schedule: 'NOT_FOUND_SCHEDULE',
  pool: 'NOT_FOUND_POOL',
  queue: 'NOT_FOUND_QUEUE',
} as const

async function requireMovable(
  { kind, name }: Owned,
  objects: readonly Owned[],
  team: string,
  store: Store,
): Promise<void> {
  if (kind === 'pool' && builtInPoolNames.includes(name))
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      `all teams share the pool ${name}; define another with celeriac pools set`,
    )
  const target = kind === 'schedule' ? (await store.findSchedule(name))?.target : undefined
  const dag = target?.kind === 'dag' ? await store.findDagOwner(target.dag) : null
  if (
    dag !== null &&
    dag.team !== team &&
    !objects.some((each) => each.kind === 'dag' && each.name === dag.name)
  )
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      `the schedule ${name} stays with the DAG ${dag.name}; move that DAG`,
    )
}

/** Gives all of the objects to the team, or none of them. */
export async function moveObjects(
  team: string,
  objects: readonly Owned[],
  deps: UseDeps,
): Promise<TeamMoveView> {
  const { store } = deps
  for (const object of objects) await requireMovable(object, objects, team, store)
  const before = await store.findOwners(objects)
  const [missing] = await store.moveToTeam(team, objects)
  if (missing !== undefined)
    throw new AppError(
      notFoundCodes[missing.kind],
      `there is no ${missing.kind} ${missing.name}, so nothing was moved`,
      { details: missing },
    )
  const warnings: string[] = []
  for (const { name } of objects.filter(({ kind }) => kind === 'dag')) {
    const plan = (await store.findDagVersion({ idOrName: name }))?.plan ?? { operators: [] }
    for (const { message } of await findForeignUses(plan, team, deps))
      warnings.push(`${name} cannot run yet: ${message}`)
  }
  return { team, moved: before.map(({ kind, name, team: from }) => ({ kind, name, from })), warnings }
}
