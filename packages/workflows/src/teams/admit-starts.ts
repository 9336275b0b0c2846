/** The rules for runs that no request starts: firings and child runs. Each function throws AUTH_FORBIDDEN, or as `checkTaskQueue` does. */
import {
  AppError,
  describeOwner,
  foreignObjectError,
  isAllowed,
  listAdminApprovals,
  readCallers,
  isDagPinKey,
  type DagOwner,
  type DagVersionRecord,
  type Ownership,
  type RunOwner,
  type Store,
  type RunHead,
  privateObjectError,
  sourcesOf,
  type ScheduleRecord,
} from '@celeriac/core'
import { requireOwnUses, taskQueueOf, type UseDeps } from './plan-uses.ts'
import { admitInputs, objectOfSource, requireUsable, type PinnedRun } from './admit-reads.ts'

export interface StartRuleDeps extends UseDeps {
  /** With one team, no rule applies and nothing is queried. */
  readonly hasTeams?: () => boolean
  /** Throws if no worker can ever get a call of this queue. */
  readonly checkTaskQueue?: ((queue: string) => void) | undefined
}

type Schedule = Pick<ScheduleRecord, 'name' | 'spec'>
type Version = Pick<DagVersionRecord, 'dagId' | 'version' | 'plan'>

/** The newest version decides, so removing a caller also stops the runs that have pinned an older one. */
export async function requireCaller(
  { dagId, name, team, isPrivate }: DagOwner,
  caller: RunOwner,
  store: Store,
): Promise<void> {
  if (team === caller.team) return
  // A parent shows the results and errors of its child, and a child shows the parameters from its parent.
  if (isPrivate) throw privateObjectError({ kind: 'dag', name }, team, caller.team)
  if ((await store.readPrivacy()).privateTeams.includes(caller.team))
    throw new AppError(
      'AUTH_FORBIDDEN',
      `${describeOwner({ kind: 'dag', name }, team)}, where everyone could read what the private team ${caller.team} passes to it; call a copy that ${caller.team} owns`,
      { details: { kind: 'dag', name, owner: team } },
    )
  const callers = readCallers((await store.findDagVersion({ idOrName: dagId }))?.document['callers'])
  if (callers !== null && isAllowed(callers, caller)) return
  const message = `${describeOwner({ kind: 'dag', name }, team)}, and does not list ${caller.dag} of the team ${caller.team} as a caller; ask that team to add callers: [${caller.team}]`
  throw new AppError('AUTH_FORBIDDEN', message, { details: { kind: 'dag', name, owner: team } })
}

/** A version may have been pinned before the DAG got its approval. */
function requireApproval({ version, plan }: Version, { name, isProtected }: DagOwner): void {
  if (isProtected && listAdminApprovals(plan).length === 0)
    throw new AppError(
      'AUTH_FORBIDDEN',
      `the DAG ${name} now has an admin's approval, which its version ${version} lacks; use the newest version`,
    )
}

/** Returns the team of the child, or null with one team. */
export async function admitChild(
  parentDagId: string,
  child: Version,
  deps: StartRuleDeps,
): Promise<string | null> {
  if (deps.hasTeams?.() !== true) return null
  const { store } = deps
  const [caller, owner] = await Promise.all([
    store.findDagOwner(parentDagId),
    store.findDagOwner(child.dagId),
  ])
  if (caller === null || owner === null) return null
  await requireCaller(owner, { team: caller.team, dag: caller.name }, store)
  requireApproval(child, owner)
  await requireOwnUses(child.plan, owner.team, deps)
  return owner.team
}

/** A rerun resumes its failed children without creating them again, so the versions that it has pinned are checked first. */
export async function admitPinnedChildren(
  { datasets }: RunHead,
  caller: DagOwner,
  store: Store,
): Promise<void> {
  for (const key of Object.keys(datasets).filter(isDagPinKey)) {
    const { dag_id: dagId, version } = datasets[key] as { dag_id: string; version: number }
    const owner = await store.findDagOwner(dagId)
    if (owner === null) continue
    await requireCaller(owner, { team: caller.team, dag: caller.name }, store)
    const pinned = owner.isProtected ? await store.findDagVersion({ idOrName: dagId, version }) : null
    if (pinned !== null) requireApproval(pinned, owner)
  }
}

/** A schedule can name a DAG, a queue or a source of events before another team gets it. */
async function requireTeamOfSchedule(
  { name, spec }: Schedule,
  target: Ownership,
  store: Store,
): Promise<void> {
  const [schedule] = await store.findOwners([{ kind: 'schedule', name }])
  if (schedule !== undefined && schedule.team !== target.team)
    throw foreignObjectError(target, target.team, schedule.team)
  await requireUsable(sourcesOf({ spec }).map(objectOfSource), [target.team], store)
}

export async function admitScheduledRun(
  schedule: Schedule,
  dag: Version,
  run: PinnedRun,
  deps: StartRuleDeps,
): Promise<void> {
  const owner = deps.hasTeams?.() === true ? await deps.store.findDagOwner(dag.dagId) : null
  if (owner === null) return
  await requireTeamOfSchedule(schedule, { kind: 'dag', ...owner }, deps.store)
  requireApproval(dag, owner)
  await requireOwnUses(dag.plan, owner.team, deps, run)
  await admitInputs(dag.plan, run, owner.team, deps.store)
}

export async function admitScheduledTask(
  schedule: Schedule,
  queue: string | null,
  deps: StartRuleDeps,
): Promise<void> {
  deps.checkTaskQueue?.(taskQueueOf(queue, deps).name)
  if (deps.hasTeams?.() !== true) return
  for (const target of await deps.store.findOwners([taskQueueOf(queue, deps)]))
    await requireTeamOfSchedule(schedule, target, deps.store)
}
