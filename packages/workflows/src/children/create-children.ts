import {
  AppError,
  dagArchived,
  dagPinKey,
  inheritOrigin,
  inheritTimes,
  isAppError,
  maxChildDepth,
  parseItemId,
  toPinNotes,
  type DagVersionRecord,
  type JsonObject,
  type NewChildRun,
  type RunHead,
  type RunTimes,
  type Store,
  type TaskFailure,
} from '@celeriac/core'
import { runTimes } from '@celeriac/dag'
import type { ChildCreation, ChildRequest, CreateChildren } from '@celeriac/engine'
import { isOutage } from '@celeriac/runtime'
import { findPinnedDag } from '../inputs/dag-pins.ts'
import { createPinInheritance } from '../inputs/inherited-pins.ts'
import { inputsOfPlan, type InputsOf } from '../inputs/run-inputs.ts'
import { findFormerChildren } from './former-children.ts'
import { admitChild, type StartRuleDeps } from '../teams/admit-starts.ts'
import { admitInputs } from '../teams/admit-reads.ts'

export interface ChildCreatorDeps extends StartRuleDeps {
  readonly admission: { kick(): void }
  readonly refreshFile?: (datasetId: number) => Promise<void>
}

type CalledVersion = Pick<DagVersionRecord, 'dagId' | 'version' | 'plan' | 'isArchived'>

interface CalledDag {
  readonly dag: CalledVersion
  readonly inputsOf: InputsOf
}

/**
 * Checks and pins child runs like any other, and inserts them together. Only the newest version of a DAG is ever pinned,
 * never a draft. So a caller runs no code that an editor could not start by hand.
 */
export const childCreator =
  (deps: ChildCreatorDeps): CreateChildren =>
  async (parent, requests) => {
    const { store, admission } = deps
    const called = new Map<string, CalledDag | null>()
    for (const name of new Set(requests.map(({ dag }) => dag))) {
      const dag = await loadCalledDag(parent, name, requests, store)
      called.set(name, dag && { dag, inputsOf: inputsOfPlan({ plan: dag.plan, name: dag.dagId }, deps) })
    }
    // A parent that needed no times of its own stands for the moment of its submission.
    const times = inheritTimes(parent) ?? runTimes(parent.createdAt)
    const formerOf = await findFormerChildren(parent, requests, store)
    const inheritPins = createPinInheritance(parent.id, store)
    const children: NewChildRun[] = []
    const refusals = new Map<string, TaskFailure>()
    for (const request of requests) {
      try {
        // A parent that pinned the DAG before it was archived may finish its work.
        if (called.get(request.dag)?.dag.isArchived && parent.datasets[dagPinKey(request.dag)] === undefined)
          throw dagArchived(request.dag)
        const callee = called.get(request.dag) ?? null
        const team = callee && (await admitOnce(parent, callee.dag, deps))
        const child = await planChild(request, callee, times)
        if (callee && team !== null) await admitInputs(callee.dag.plan, child, team, store)
        const datasets = { ...(await inheritPins(child.datasets)), ...toPinNotes('read', request.bases) }
        const former = formerOf(child)
        const origin = inheritOrigin({ kind: 'child', source: parent, step: request.step, former })
        children.push({ ...child, ...origin, datasets })
      } catch (error) {
        if (!isAppError(error) || isOutage(error as unknown)) throw error
        refusals.set(request.id, refusalOf(request, error))
      }
    }
    const created = new Map((await store.createChildRuns(children)).map((child) => [child.id, child]))
    if ([...created.values()].some(({ isAdmitted }) => !isAdmitted)) admission.kick()
    // An earlier try may have created a child before its data set was deleted. The scan starts that one.
    for (const id of refusals.keys())
      if ((await store.findRunHead(id)) !== null) created.set(id, { id, isAdmitted: false })
    return requests.map(
      (request): ChildCreation =>
        created.get(request.id) ?? {
          id: request.id,
          refusal: refusals.get(request.id) ?? refusalOf(request, unknownDag()),
        },
    )
  }

/** The items of a list share one version, so they also share one check. */
const admitted = new WeakMap<CalledVersion, string | null>()

async function admitOnce(parent: RunHead, dag: CalledVersion, deps: StartRuleDeps): Promise<string | null> {
  if (!admitted.has(dag)) admitted.set(dag, await admitChild(parent.dagId, dag, deps))
  return admitted.get(dag) ?? null
}

/** The keys are the pins of parents, so an entry is freed when its parent leaves memory. */
const pinnedVersions = new WeakMap<object, CalledVersion>()

/** A list asks for a few children each time that some have ended, so its pinned version is read only once. */
async function loadCalledDag(
  parent: RunHead,
  name: string,
  requests: readonly ChildRequest[],
  store: Store,
): Promise<CalledVersion | null> {
  const pin = parent.datasets[dagPinKey(name)] as JsonObject | undefined
  const known = pin && pinnedVersions.get(pin)
  if (known !== undefined) return known
  const found = await findPinnedDag(parent, name, store)
  const isList = requests.some((request) => parseItemId(request.parent.operatorId) !== null)
  if (pin !== undefined && found !== null && isList)
    pinnedVersions.set(pin, { dagId: found.dagId, version: found.version, plan: found.plan })
  return found
}

async function planChild(
  request: ChildRequest,
  called: CalledDag | null,
  times: RunTimes,
): Promise<NewChildRun> {
  const { id, parent, output } = request
  if (parent.depth > maxChildDepth)
    throw new AppError('TASK_INVALID_PARAMS', `runs may be nested ${maxChildDepth} deep; remove a level`)
  if (called === null) throw unknownDag()
  const { dagId, version, plan } = called.dag
  if (output !== undefined && !plan.operators.some((operator) => operator.id === output))
    throw new AppError(
      'NOT_FOUND_OPERATOR',
      `its version ${version} has no operator ${output}; change output`,
    )
  return {
    id,
    parent,
    dagId,
    dagVersion: version,
    ...(await called.inputsOf(id, request.parameters, times)),
    // The run's choice would take precedence over the document's, whose pool may protect something.
    ...(plan.pool === undefined && { pool: request.pool }),
    ...(plan.pool === undefined && plan.priority === undefined && { priority: request.priority }),
  }
}

const unknownDag = (): AppError => new AppError('NOT_FOUND_DAG', 'there is no such DAG; register it')

/** An operator keeps one sentence, so it has to name the value or the data set at fault. */
function refusalOf({ dag }: ChildRequest, { code, message, details }: AppError): TaskFailure {
  const [first] = (details['problems'] ?? []) as readonly { readonly message: string }[]
  return { code, message: `${dag} cannot be started: ${first?.message ?? message}`, details: { dag } }
}
