/** The checks behind the `ownership` of routes. */
import type { ScheduleTargetView } from '@celeriac/contracts'
import {
  AppError,
  defaultTeam,
  foreignObjectError,
  type OwnedKind,
  type TaskHistoryStore,
} from '@celeriac/core'
import {
  requireDagOwner,
  requireOwner,
  requireRunOwner,
  taskQueueOf,
  type GuardDeps,
  type TeamGuard,
  type UseDeps,
} from '@celeriac/workflows'
import type { OwnershipRule } from '../http/route.ts'

export interface RuleDeps extends GuardDeps, Pick<UseDeps, 'topology'> {
  readonly teamGuard: TeamGuard
  readonly history: Pick<TaskHistoryStore, 'findCalls'> | null
}

/** The parts of a checked request that name an object. */
export interface RuleInput {
  readonly params?: { readonly id?: string | number; readonly name?: string }
  readonly body?: { readonly name?: string; readonly queue?: string; readonly target?: ScheduleTargetView }
}

type Check = (input: RuleInput, deps: RuleDeps) => Promise<unknown>

export const nameIn = ({ params }: RuleInput): string => String(params?.id ?? params?.name)
const ownerOf =
  (kind: OwnedKind): Check =>
  (input, deps) =>
    requireOwner([{ kind, name: nameIn(input) }], deps)

/** A schedule starts only what its own team has. */
const checkSchedule: Check = async ({ params, body }, deps) => {
  const { store, teamGuard } = deps
  const [schedule] = await store.findOwners([{ kind: 'schedule', name: params?.name ?? body?.name ?? '' }])
  if (schedule !== undefined) teamGuard.requireEditor(schedule)
  const target = body?.target
  if (target === undefined) return
  const dag = 'dag' in target ? await requireDagOwner(target.dag, deps, { version: target.version }) : null
  const [owned] =
    'dag' in target
      ? [dag && ({ kind: 'dag', ...dag } as const)]
      : await store.findOwners([taskQueueOf(target.queue, deps)])
  if (!owned) return
  teamGuard.requireEditor(owned)
  if (schedule !== undefined && schedule.team !== owned.team)
    throw foreignObjectError(owned, owned.team, schedule.team)
}

const checkTrigger: Check = async (input, deps) => {
  await checkSchedule(input, deps)
  const target = (await deps.store.findSchedule(nameIn(input)))?.target
  if (target?.kind === 'dag') await requireDagOwner(target.dag, deps, { version: target.version })
}

function requireAdmin(reason: string, { teamGuard }: RuleDeps): void {
  if (!teamGuard.isAdminOf(defaultTeam))
    throw new AppError('AUTH_FORBIDDEN', `${reason}, so this needs an admin of the installation`)
}

/** Calls are read a few at a time, because each may come with a large message. */
const callsPerRead = 50

/** A call of a plain task belongs to the team of its queue. */
export async function requireCallOwner(ids: readonly string[], deps: RuleDeps): Promise<void> {
  if (deps.history === null) return
  const queues = new Map<string, string | null>()
  for (let from = 0; from < ids.length; from += callsPerRead)
    for (const { taskId, queue } of await deps.history.findCalls(ids.slice(from, from + callsPerRead)))
      queues.set(taskId, queue)
  const unknown = ids.find((id) => !queues.get(id))
  if (unknown !== undefined)
    requireAdmin(`the history does not know the queue and the team of the call ${unknown}`, deps)
  await requireOwner(
    [...new Set(queues.values())].flatMap((queue) => (queue ? taskQueueOf(queue, deps) : [])),
    deps,
  )
}

const checkRetry: Check = async (input, deps) => {
  if (input.params !== undefined) await requireCallOwner([nameIn(input)], deps)
  if (input.body?.queue !== undefined) await requireOwner([taskQueueOf(input.body.queue, deps)], deps)
}

const checkIris: Check = async (_input, { teamGuard }) =>
  teamGuard.requireEditor({ kind: 'dataset', name: 'iris', team: defaultTeam })

export const ownershipChecks: Readonly<Record<OwnershipRule, Check | null>> = {
  dag: (input, deps) => requireDagOwner(nameIn(input), deps),
  dag_change: (input, deps) => requireDagOwner(nameIn(input), deps, { isChange: true }),
  run: (input, deps) => requireRunOwner(nameIn(input), deps),
  rerun: (input, deps) => requireRunOwner(nameIn(input), deps, { runsAgain: true }),
  schedule: checkSchedule,
  schedule_trigger: checkTrigger,
  model: ownerOf('model'),
  task_queue: ({ body }, deps) => requireOwner([taskQueueOf(body?.queue, deps)], deps),
  task_retry: checkRetry,
  parked_messages: async (_input, deps) => requireAdmin('parked messages may belong to any team', deps),
  iris: checkIris,
  in_handler: null,
  unowned: null,
  admin: null,
}
