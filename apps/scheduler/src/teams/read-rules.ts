/** The checks behind the `reads` of routes. They run only for callers who are outside some private team. */
import { AppError, type OwnedKind, type TaskHistoryStore } from '@celeriac/core'
import { findDataset, requireReader, type GuardDeps } from '@celeriac/workflows'
import type { ReadRule } from '../http/route.ts'

export interface ReadRuleDeps extends GuardDeps {
  readonly history: Pick<TaskHistoryStore, 'findCalls'> | null
  readonly hiddenQueues: readonly string[]
}

/** `name` is the id or name in the path. An object that does not exist passes, and the handler reports it. */
type Check = (name: string, deps: ReadRuleDeps) => Promise<unknown>

const readerOf =
  (kind: OwnedKind): Check =>
  (name, deps) =>
    requireReader([{ kind, name }], deps)

/** Returns false if there is no such run. */
async function checkRun(id: string, deps: ReadRuleDeps): Promise<boolean> {
  const head = await deps.store.findRunHead(id.toLowerCase())
  if (head !== null) await requireReader([{ kind: 'dag', name: head.dagId }], deps)
  return head !== null
}

/** A call of a plain task belongs to the team of its queue, which only the history knows. */
const checkTask: Check = async (id, deps) => {
  if ((await checkRun(id, deps)) || deps.hiddenQueues.length === 0) return
  const [call] = (await deps.history?.findCalls([id])) ?? []
  if (call?.queue) return requireReader([{ kind: 'queue', name: call.queue }], deps)
  if (call !== undefined || (await deps.store.findTaskResults([id])).length > 0)
    throw new AppError(
      'AUTH_FORBIDDEN',
      `the history does not know the queue of the call ${id}, so it may be a private team's; ask an admin of the installation`,
    )
  // The result may be stored before the handler looks for it.
  throw new AppError('NOT_FOUND_TASK', 'there is no such task', { details: { task_id: id } })
}

export const readChecks: Readonly<Record<ReadRule, Check | null>> = {
  dag: readerOf('dag'),
  run: checkRun,
  task: checkTask,
  schedule: readerOf('schedule'),
  dataset: findDataset,
  model: readerOf('model'),
  filtered: null,
  in_handler: null,
  shared: null,
}
