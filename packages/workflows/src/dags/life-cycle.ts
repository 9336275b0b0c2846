/** Requests to rename, archive, restore or delete one DAG. Each is one transaction, and throws NOT_FOUND_DAG. */
import type { ChangedDagView } from '@celeriac/contracts'
import {
  AppError,
  listCalledDags,
  readCallers,
  sourcesOf,
  type AllowList,
  type DagHead,
  type Store,
} from '@celeriac/core'
import { dagNameFault } from '@celeriac/dag'
import { checkDagCalls } from '../children/check-calls.ts'
import type { GuardDeps } from '../teams/admit-writes.ts'
import { archiveDag, restoreDag } from './archive-dag.ts'
import { describeDependents, listReferences } from './dependents.ts'
import { findDagHead } from './register-document.ts'
import { dagHeadView } from './views.ts'

type Effects = Partial<Pick<ChangedDagView, 'schedules' | 'notes'>>

const changeDag = (
  idOrName: string,
  outer: Store,
  change: (head: DagHead, store: Store) => Promise<Effects>,
): Promise<ChangedDagView> =>
  outer.changeDags(async (store) => {
    const before = await findDagHead(idOrName, store)
    const { schedules = [], notes = [] } = await change(before, store)
    const head = (await store.findDagHead(before.dagId)) ?? before
    return { ...dagHeadView(head), version: head.liveVersion, schedules, notes }
  })

const inUse = ({ name }: DagHead, message: string): AppError =>
  new AppError('CONFLICT_DAG_IN_USE', message, { details: { dag: name } })

/** Throws CONFLICT_DAG_NAME, CONFLICT_DAG_IN_USE, CONFLICT_SCHEDULE_EXISTS. */
export const requestRename = (
  {
    idOrName,
    name,
    freesNames,
  }: { readonly idOrName: string; readonly name: string; readonly freesNames: boolean },
  deps: GuardDeps,
): Promise<ChangedDagView> =>
  changeDag(idOrName, deps.store, async (head, store) => {
    const fault = dagNameFault(name)
    if (fault !== null) throw new AppError('VALIDATION_BODY_INVALID', `the name ${fault}`)
    const former = [head.name, ...head.formerNames].filter((each) => each !== name)
    const users = await describeDependents(former, store)
    if (freesNames && users !== null)
      throw inUse(head, `a former name is still used by ${users}; change that first`)
    await requireSameGrants(head, name, { ...deps, store })
    await store.renameDag({ dagId: head.dagId, name, keepsFormerNames: !freesNames })
    const notes = []
    if (head.sourceFile !== null && head.name !== name)
      notes.push(`change the name in ${head.sourceFile} too`)
    if (users !== null) notes.push(`the former name keeps working for ${users}`)
    return { notes }
  })

/** Allow-lists match only the present name, so a rename would cut the DAG off from what they grant it. */
async function requireSameGrants(head: DagHead, name: string, deps: GuardDeps): Promise<void> {
  function requireListed(list: AllowList | null, holder: string): void {
    if (list?.dags?.includes(head.name) && !list.dags.includes(name))
      throw inUse(head, `${holder} allows ${head.name} by name; add ${name} to its list first`)
  }
  for (const each of deps.listConnections?.() ?? []) requireListed(each, `the connection ${each.name}`)
  const live = await deps.store.findDagVersion({ idOrName: head.dagId })
  for (const idOrName of live === null ? [] : listCalledDags(live.plan)) {
    const callee = await deps.store.findDagVersion({ idOrName })
    requireListed(readCallers(callee?.document['callers']), `the DAG ${idOrName}`)
  }
}

/** Throws CONFLICT_DAG_IN_USE. */
export const requestArchive = (
  { idOrName, by, force }: { readonly idOrName: string; readonly by: string; readonly force: boolean },
  outer: Store,
): Promise<ChangedDagView> =>
  changeDag(idOrName, outer, async (head, store) => {
    if (head.archive !== null) return {}
    const users = await describeDependents(listReferences(head), store)
    if (users !== null && !force)
      throw inUse(head, `${head.name} is used by ${users}; change that first, or archive it with --force`)
    const schedules = await archiveDag(head, { by }, store)
    const open = await store.listRuns({ dagId: head.dagId, states: ['queued', 'running'], limit: 1 })
    const notes = []
    if (users !== null) notes.push(`this breaks ${users}`)
    if (open.items.length > 0) notes.push('its open runs continue unless you cancel them')
    if (head.project !== null)
      notes.push(`remove it from the project ${head.project} too, or the next apply restores it`)
    return { schedules, notes }
  })

export const requestRestore = (idOrName: string, outer: Store): Promise<ChangedDagView> =>
  changeDag(idOrName, outer, async (head, store) => {
    const schedules = await restoreDag(head, store)
    // The DAGs that it relies on may have changed meanwhile.
    const live = await store.findDagVersion({ idOrName: head.dagId })
    const problems = live === null ? [] : await checkDagCalls(live, store)
    const notes = problems.map(({ operator_id: id, message }) => `its operator ${id} will fail: ${message}`)
    for (const source of (await store.listDagSchedules(head)).flatMap(sourcesOf))
      if ('dag' in source && (await store.findDagHead(source.dag))?.archive !== null)
        notes.push(`it follows the DAG ${source.dag}, which is archived or deleted`)
    return { schedules, notes }
  })

/** Throws CONFLICT_DAG_IN_USE. */
export const requestDeletion = (idOrName: string, outer: Store): Promise<ChangedDagView> =>
  changeDag(idOrName, outer, async (head, store) => {
    if (head.archive === null)
      throw inUse(head, `only an archived DAG can be deleted; archive ${head.name} first`)
    const users = await describeDependents(listReferences(head), store)
    if (users !== null) throw inUse(head, `${head.name} is used by ${users}; change that first`)
    const starter = (await store.listDagSchedules(head)).find(({ ownerDagId }) => ownerDagId === null)
    if (starter !== undefined)
      throw inUse(head, `the schedule ${starter.name} starts ${head.name}; remove it first`)
    if (!(await store.deleteDag(head.dagId)))
      throw inUse(
        head,
        `runs still refer to ${head.name}; leave it archived until retention has deleted them`,
      )
    return {}
  })
