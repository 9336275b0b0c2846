/** Whose objects each writing route may change. With several teams, a route that is missing here is refused. */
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

/**
 * A check runs before the handler. `in_handler`: the handler finds the objects, and checks them with its `teamGuard`.
 * `unowned`: the route changes nothing that a team owns. `admin`: it is only for admins of the installation.
 */
type OwnershipRule = Check | 'in_handler' | 'unowned' | 'admin'

const nameIn = ({ params }: RuleInput): string => String(params?.id ?? params?.name)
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

const rules: readonly (readonly [OwnershipRule, ...operationIds: string[]])[] = [
  [(input, deps) => requireDagOwner(nameIn(input), deps), 'runDag', 'backfillDag'],
  [
    (input, deps) => requireDagOwner(nameIn(input), deps, { isChange: true }),
    'renameDag',
    'archiveDag',
    'restoreDag',
    'deleteDag',
  ],
  [(input, deps) => requireRunOwner(nameIn(input), deps), 'cancelRun', 'cancelTask', 'annotateRun'],
  [(input, deps) => requireRunOwner(nameIn(input), deps, { runsAgain: true }), 'rerunRun', 'skipOperator'],
  [checkSchedule, 'createSchedule', 'putSchedule', 'patchSchedule', 'deleteSchedule'],
  [checkSchedule, 'releaseSchedule', 'dismissMissingIntervals'],
  [checkTrigger, 'triggerSchedule'],
  [ownerOf('dataset'), 'deleteDataset'],
  [ownerOf('model'), 'setModelAlias', 'removeModelAlias', 'promoteModel', 'rollBackModel', 'setModelTraffic'],
  [ownerOf('model'), 'importModel', 'archiveModelVersion', 'restoreModelVersion', 'deleteModelVersion'],
  [ownerOf('model'), 'v2Load', 'v2Unload'],
  [({ body }, deps) => requireOwner([taskQueueOf(body?.queue, deps)], deps), 'callTask'],
  [checkRetry, 'retryTaskCall', 'retryTaskCalls'],
  [
    async (_input, deps) => requireAdmin('parked messages may belong to any team', deps),
    'replayParkedMessages',
  ],
  [checkIris, 'createIris', 'putIris', 'patchIris', 'deleteIris', 'trainIris'],
  ['in_handler', 'registerDag', 'applyDags', 'submitRun', 'train', 'batchPredict', 'previewDag'],
  ['in_handler', 'approveOperator', 'rejectOperator', 'changeRuns', 'revokeTaskCalls'],
  ['in_handler', 'uploadDataset', 'checkConnections', 'planRun'],
  ['in_handler', 'acknowledgeItem', 'undoAcknowledgement'],
  ['admin', 'addTeam', 'removeTeam', 'grantTeamRole', 'revokeTeamRole', 'moveToTeam'],
  ['admin', 'createUser', 'patchUser', 'setPool', 'importPools', 'removePool', 'startRetention'],
  ['admin', 'controlWorkers', 'purgeQueue', 'pauseQueue', 'resumeQueue'],
  ['admin', 'resendNotification', 'testNotificationTarget'],
  // A bundle is named by its content, and a plan is only read.
  ['unowned', 'uploadBundle', 'planDagRun', 'validateDag', 'findColumns', 'previewSchedule'],
  // A bulk change of calls belongs to whoever started it.
  ['in_handler', 'stopTaskChange'],
  ['unowned', 'planRerun'],
  ['unowned', 'predict', 'predictIris', 'invocations', 'invokeModel', 'v2Infer', 'v2InferVersion', 'v2Index'],
  ['unowned', 'register', 'login', 'logout', 'logoutAll', 'changePassword', 'createToken', 'revokeToken'],
  ['unowned', 'openSession', 'closeSession', 'createSessionLink', 'startSso', 'loginWithSso'],
  ['unowned', 'registerArticles', 'loginArticles', 'logoutArticles', 'logoutAllArticles'],
  ['unowned', 'renewArticlesToken'],
]

export const ownershipRules: ReadonlyMap<string, OwnershipRule> = new Map(
  rules.flatMap(([rule, ...ids]) => ids.map((id) => [id, rule] as const)),
)
