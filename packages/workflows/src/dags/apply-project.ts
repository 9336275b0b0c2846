/**
 * Publishes all documents of a project, or none. They are stored first and checked afterwards, in one transaction, so each
 * check sees the state after the apply. A dry run takes the same steps and is rolled back.
 */
import type { AppliedDagView, ApplyBody, ApplyProblemView, ApplyResultView } from '@celeriac/contracts'
import type { DagHead, DagVersionRecord, RegisteredDag, ScheduleRecord, Store } from '@celeriac/core'
import { omitSilenced } from '@celeriac/dag'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { checkDagCalls } from '../children/check-calls.ts'
import { toWarning } from '../schedules/schedule-warnings.ts'
import { archiveDag, restoreDag } from './archive-dag.ts'
import { findBrokenCallers, listFollowers, listReferences } from './dependents.ts'
import {
  byName,
  placeProblems,
  readProject,
  toConflict,
  toProblems,
  type ProjectDocument,
} from './read-project.ts'
import {
  checkSources,
  findDagHead,
  publicationView,
  reviewDocument,
  storeDocument,
  type RegistrationDeps,
} from './register-document.ts'
import type { CodeGate } from './step-code.ts'
import { admitCalls, requireDagOwner, requireProjectOwner } from '../teams/admit-writes.ts'

export interface ApplyRequest extends ApplyBody {
  readonly author: string
  /** Writes the audit log through the apply's transaction, so that a crash cannot lose it. */
  record(dags: readonly AppliedDagView[], store: Store): Promise<void>
}

interface StoredDocument {
  readonly document: ProjectDocument
  readonly before: DagHead | null
  readonly registered: RegisteredDag
  readonly enabledSchedules: string[]
}

export async function applyProject(
  request: ApplyRequest,
  codeGate: CodeGate,
  deps: RegistrationDeps,
): Promise<ApplyResultView> {
  const { documents, problems: found } = await readProject(request, codeGate, deps)
  return deps.store.changeDags(
    async (store) => {
      const dags = await new ProjectChange(request, found, { ...deps, store }).carryOut(documents)
      const silenceOf = new Map(documents.map(({ index, plan }) => [index, plan.silence]))
      const problems = found.flatMap((each) => omitSilenced([each], silenceOf.get(each.document ?? -1)))
      // Without any worker, a missing connection says nothing about the documents.
      const excused = deps.hasLiveWorkers?.() === false ? 'unknown_connection' : null
      const valid = problems.every(
        ({ severity, code }) => severity !== 'error' && (!request.strict || code === excused),
      )
      const applied = valid && !request.dry_run
      if (applied) await request.record(dags, store)
      return {
        valid,
        applied,
        dags: dags.toSorted(byName),
        problems: problems.toSorted(byPlace),
      }
    },
    ({ applied }) => applied,
  )
}

const byPlace = (a: ApplyProblemView, b: ApplyProblemView): number =>
  (a.file ?? '').localeCompare(b.file ?? '') || (a.line ?? 0) - (b.line ?? 0)

/** One apply inside its transaction. It adds to `problems` and goes on, so that all of them are reported at once. */
class ProjectChange {
  readonly #request: ApplyRequest
  readonly #problems: ApplyProblemView[]
  readonly #deps: RegistrationDeps

  constructor(request: ApplyRequest, problems: ApplyProblemView[], deps: RegistrationDeps) {
    this.#request = request
    this.#problems = problems
    this.#deps = deps
  }

  async carryOut(documents: readonly ProjectDocument[]): Promise<AppliedDagView[]> {
    const { store } = this.#deps
    const members = (await store.listProjectDags(this.#request.project)).filter(
      ({ archive }) => archive === null,
    )
    const names = new Set(documents.map(({ name }) => name))
    const absent = members.filter(({ name }) => !names.has(name))
    await requireProjectOwner(this.#request.project, members, this.#deps)
    this.#checkTarget(members)
    const stored: StoredDocument[] = []
    for (const document of documents) stored.push(...(await this.#store(document)))
    // A DAG whose document was refused has not left the project, and nothing is known about its next version.
    const isComplete = stored.length === this.#request.documents.length
    const dags: AppliedDagView[] = []
    if (isComplete && stored.length > 0) for (const head of absent) dags.push(await this.#prune(head))
    const deps = { ...this.#deps, store: cacheLookUps(store) }
    for (const each of stored) dags.push(await this.#review(each, isComplete, deps))
    if (!isComplete) for (const { name } of absent) names.add(name)
    for (const dag of dags) await this.#checkDependents(dag, names, deps.store)
    return dags
  }

  /** Catches the variables of staging on their way to the production server. */
  #checkTarget(members: readonly DagHead[]): void {
    const { project, target = null, force } = this.#request
    const other = members.find((head) => head.target !== null && head.target !== target)
    if (other === undefined || force) return
    const message = `this server has the target ${other.target} of the project ${project}; choose that target or another server, or use --force`
    this.#problems.push({ ...toConflict(message), path: '', file: null, document: null, dag: null })
  }

  async #store(document: ProjectDocument): Promise<StoredDocument[]> {
    const { project, target = null, commit, author, force } = this.#request
    const { store } = this.#deps
    // The embedded database never yields by itself.
    await nextTurn()
    const found = await store.findDagHead(document.name)
    const before = found?.name === document.name ? found : null
    try {
      // Another team's DAG cannot be taken over, so that refusal comes alone.
      if (before !== null)
        await requireDagOwner(before.dagId, this.#deps, { isChange: before.archive !== null })
      if (before !== null && (before.project ?? project) !== project && !force) {
        const message = `the project ${before.project} applies the DAG ${before.name}; choose another name, or take it over with --force`
        this.#problems.push(...placeProblems(document, [toConflict(message)]))
      }
      if (before?.archive && !before.archive.isPruned) {
        const message = `${before.archive.by} archived the DAG ${before.name}, and this apply restores it; remove its file, or restore it first`
        this.#problems.push(...placeProblems(document, [toWarning('restored_dag', message, 'name')]))
      }
      const enabledSchedules = before === null ? [] : await restoreDag(before, store)
      const origin = { kind: 'file', file: document.file, commit } as const
      const registered = await storeDocument(
        document,
        { author, origin, membership: { project, target } },
        this.#deps,
      )
      return [{ document, before, registered, enabledSchedules }]
    } catch (error) {
      this.#problems.push(...placeProblems(document, toProblems(error)))
      return []
    }
  }

  async #prune(head: DagHead): Promise<AppliedDagView> {
    const dag = { name: head.name, file: head.sourceFile, document: null, version: head.liveVersion }
    if (!this.#request.prune) return { ...dag, change: 'orphaned' }
    await requireDagOwner(head.dagId, this.#deps, { isChange: true })
    const schedules = await archiveDag(head, { by: this.#request.author, isPruned: true }, this.#deps.store)
    return { ...dag, change: 'archived', disabled_schedules: schedules }
  }

  async #review(
    stored: StoredDocument,
    isComplete: boolean,
    deps: RegistrationDeps,
  ): Promise<AppliedDagView> {
    const { document, registered, enabledSchedules } = stored
    await nextTurn()
    const errors = await checkDagCalls(document, deps.store, deps)
    // A cycle of calls would be reported again as one of events.
    if (errors.every(({ code }) => code !== 'dag_cycle')) errors.push(...(await checkSources(document, deps)))
    errors.push(...(await admitCalls(document, deps).then(() => [], toProblems)))
    // The missing DAG may be the one whose document was refused.
    const certain = errors.filter(
      ({ code }) => isComplete || (code !== 'unknown_dag' && code !== 'unknown_source'),
    )
    const reviewed = await reviewDocument(document, registered, deps)
    this.#problems.push(...placeProblems(document, [...certain, ...reviewed.warnings]))
    const change = classifyChange(stored)
    return {
      name: document.name,
      file: document.file,
      document: document.index,
      change,
      version: registered.version.version,
      ...publicationView(reviewed),
      ...(change === 'restored' && { enabled_schedules: enabledSchedules }),
    }
  }

  /** The DAGs in `checked` have been reviewed with their own documents. */
  async #checkDependents(
    { name, change, file }: AppliedDagView,
    checked: ReadonlySet<string>,
    store: Store,
  ): Promise<void> {
    if (change === 'unchanged' || change === 'orphaned') return
    const head = await findDagHead(name, store)
    const common = { severity: this.#request.force ? 'warning' : 'error', document: null } as const
    for (const broken of await findBrokenCallers(head, store))
      if (!checked.has(broken.dag)) this.#problems.push({ ...broken, ...common })
    if (change !== 'archived') return
    for (const follower of await listFollowers(listReferences(head), store)) {
      const message = `this breaks the schedule ${follower}: it follows ${name}, which has left the project`
      if (!checked.has(follower))
        this.#problems.push({ ...toWarning('broken_dependent', message), ...common, file, dag: name })
    }
  }
}

function classifyChange({
  before,
  registered: { version, replacedVersion, wasDraft },
}: StoredDocument): AppliedDagView['change'] {
  if (before === null || before.liveVersion === 0) return 'new'
  if (before.archive !== null) return 'restored'
  if (replacedVersion === undefined) return 'unchanged'
  return version.version < replacedVersion && !wasDraft ? 'rolled_back' : 'changed'
}

/** Each document's checks walk the same graph, which no longer changes. */
function cacheLookUps(store: Store): Store {
  const versions = new Map<string, Promise<DagVersionRecord | null>>()
  let listening: Promise<readonly ScheduleRecord[]> | undefined
  return {
    ...store,
    listEventSchedules: () => (listening ??= store.listEventSchedules()),
    findDagVersion(query) {
      const key = `${query.version} ${query.idOrName}`
      const found = versions.get(key) ?? store.findDagVersion(query)
      versions.set(key, found)
      return found
    },
  }
}
