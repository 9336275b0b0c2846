/** The rules for what a request changes or starts. Each function throws AUTH_FORBIDDEN. */
import { fieldProblem } from '@celeriac/runtime/http'
import type { ProblemView } from '@celeriac/contracts'
import {
  AppError,
  connectionsOf,
  describeReservation,
  isAllowed,
  listCalledDags,
  protectedDagError,
  type AllowList,
  type DagClaim,
  type DagOwner,
  type DagPlan,
  type DagVersionRecord,
  type NewDag,
  type Owned,
  type RunOwner,
  type Store,
} from '@celeriac/core'
import { requireCaller, admitPinnedChildren } from './admit-starts.ts'
import { requireOwnUses, type PlannedRun, type UseDeps } from './plan-uses.ts'
import type { TeamGuard } from './team-guard.ts'
import { findWeakening } from './weakened-approvals.ts'
import { admitInputs, type PinnedRun, type ReaderDeps } from './admit-reads.ts'

export interface GuardDeps extends ReaderDeps {
  /** The HTTP pipeline adds it to each request that may write. */
  readonly teamGuard?: TeamGuard | undefined
  /** The connections of the live workers. */
  readonly listConnections?: () => readonly (AllowList & { readonly name: string })[]
}

export async function requireOwner(
  objects: readonly Owned[],
  { store, teamGuard }: GuardDeps,
): Promise<void> {
  if (teamGuard?.isOn) for (const owned of await store.findOwners(objects)) teamGuard.requireEditor(owned)
}

/** Returns the team that owns the object, or will own it. Undefined while there is one team. */
export async function claimObject(
  object: Owned | null,
  { store, teamGuard }: GuardDeps,
): Promise<string | undefined> {
  if (!teamGuard?.isOn) return undefined
  const [owned] = object === null ? [] : await store.findOwners([object])
  if (owned === undefined) return teamGuard.chooseTeam()
  teamGuard.requireEditor(owned)
  return owned.team
}

interface DagUse {
  /** The version that is to run. */
  readonly version?: number | null | undefined
  readonly isChange?: boolean
}

/** Only an admin may change a protected DAG, or run another version than the newest. Null: no such DAG, or one team. */
export async function requireDagOwner(
  idOrName: string,
  { store, teamGuard }: GuardDeps,
  { version, isChange }: DagUse = {},
): Promise<DagOwner | null> {
  const owner = teamGuard?.isOn ? await store.findDagOwner(idOrName) : null
  if (teamGuard === undefined || owner === null) return null
  const { name, team, newestVersion } = owner
  teamGuard.requireEditor({ kind: 'dag', name, team })
  if (!owner.isProtected || teamGuard.isAdminOf(team)) return owner
  if (isChange) throw protectedDagError(name, team)
  if ((version ?? newestVersion) === newestVersion) return owner
  throw protectedDagError(name, team, `run version ${version} instead of the newest`)
}

/** A project belongs to the teams of its DAGs. A stranger's DAG in it would be pruned by their next apply. */
export async function requireProjectOwner(
  project: string,
  members: readonly { readonly name: string }[],
  { store, teamGuard }: GuardDeps,
): Promise<void> {
  if (!teamGuard?.isOn) return
  const owners = await store.findOwners(members.map(({ name }) => ({ kind: 'dag', name })))
  if (owners[0] === undefined || owners.some(({ team }) => teamGuard.teams.includes(team))) return
  const message = `the project ${project} belongs to the team ${owners[0].team}; choose another name in celeriac.project.yaml`
  throw new AppError('AUTH_FORBIDDEN', message, { details: { project, owner: owners[0].team } })
}

export async function requireRunOwner(
  runId: string,
  deps: GuardDeps,
  { runsAgain = false } = {},
): Promise<DagOwner | null> {
  const head = deps.teamGuard?.isOn ? await deps.store.findRunHead(runId.toLowerCase()) : null
  if (head === null) return null
  const owner = await requireDagOwner(head.dagId, deps, runsAgain ? { version: head.dagVersion } : {})
  if (owner === null || !runsAgain) return owner
  await admitPinnedChildren(head, owner, deps.store)
  const dag = await deps.store.findDagVersion({ idOrName: head.dagId, version: head.dagVersion })
  if (dag !== null) await admitInputs(dag.plan, head, owner.team, deps.store)
  return owner
}

/** Checks a document before it is stored. Returns what the store must check again, or undefined with one team. */
export async function claimDag(
  { name, plan, contentHash }: Pick<NewDag, 'name' | 'plan' | 'contentHash'>,
  deps: GuardDeps & UseDeps,
  { checksCalls = true } = {},
): Promise<DagClaim | undefined> {
  const { teamGuard } = deps
  if (!teamGuard?.isOn) return undefined
  const owner = await requireDagOwner(name, deps)
  const team = owner?.team ?? teamGuard.chooseTeam()
  const isAdmin = teamGuard.isAdminOf(team)
  const isChange = owner?.contentHash !== contentHash
  if (owner?.isProtected && isChange && !isAdmin) throw protectedDagError(name, team)
  await requireOwnUses(plan, team, deps)
  if (checksCalls) await requireCallees(plan, { team, dag: name }, deps.store)
  return { team, isAdmin }
}

/** Checks the calls of a DAG that is stored already. */
export async function admitCalls(
  { name, plan }: Pick<NewDag, 'name' | 'plan'>,
  { store, teamGuard }: GuardDeps,
): Promise<void> {
  const owner = teamGuard?.isOn ? await store.findDagOwner(name) : null
  if (owner !== null) await requireCallees(plan, { team: owner.team, dag: name }, store)
}

async function requireCallees(plan: DagPlan, caller: RunOwner, store: Store): Promise<void> {
  for (const name of listCalledDags(plan)) {
    const callee = await store.findDagOwner(name)
    if (callee !== null) await requireCaller(callee, caller, store)
  }
}

/** Checks a run with its parameters filled in. */
export async function admitRun(
  { dagId, name, version, plan }: DagVersionRecord,
  run: PinnedRun,
  deps: GuardDeps & UseDeps,
): Promise<void> {
  if (deps.teamGuard === undefined) return
  const owner = await requireDagOwner(dagId, deps, { version })
  const runOwner = { team: owner?.team ?? deps.teamGuard.chooseTeam(), dag: name }
  requireConnections(plan, run, runOwner, deps)
  if (owner === null) return
  await requireOwnUses(plan, owner.team, deps, run)
  await admitInputs(plan, run, owner.team, deps.store)
  await requireCallees(plan, runOwner, deps.store)
}

/** Refuses a connection that every live worker with it has reserved for others. The operator would only wait. */
function requireConnections(
  { operators }: DagPlan,
  { id, context }: PlannedRun,
  owner: RunOwner,
  deps: GuardDeps,
): void {
  const head = { id, ...(context && { context }) }
  for (const name of new Set(operators.flatMap((operator) => connectionsOf(operator, head)))) {
    const lists = deps.listConnections?.().filter((each) => each.name === name) ?? []
    if (lists[0] !== undefined && !lists.some((list) => isAllowed(list, owner)))
      throw new AppError('AUTH_FORBIDDEN', describeReservation(name, lists[0], owner), {
        details: { connection: name },
      })
  }
}

/** With one team, an editor may still get around an admin's approval, as released programs could. It is never silent. */
export async function checkApprovals(
  { name, plan }: Pick<NewDag, 'name' | 'plan'>,
  { store, teamGuard }: GuardDeps,
  replaced: DagVersionRecord | null = null,
): Promise<ProblemView[]> {
  if (teamGuard === undefined || teamGuard.isOn || teamGuard.isAdminOf(teamGuard.chooseTeam())) return []
  const newest =
    replaced ??
    ((await store.findDagOwner(name))?.isProtected ? await store.findDagVersion({ idOrName: name }) : null)
  const weakening = newest && findWeakening(newest.plan, plan)
  if (newest === null || weakening === null) return []
  const message = `this weakens an approval of version ${newest.version} that you may not give: ${weakening}; ask an admin to review it. Once a second team exists, this is refused`
  return [{ ...fieldProblem('dag', message), code: 'approval_bypassed', severity: 'warning' }]
}
