/** Says how a stored version differs from what its source would mean today. Viewers read this, so it quotes no values. */
import type { ProblemView } from '@celeriac/contracts'
import { isAppError, type DagPlan, type DagVersionRecord, type PlanOperator } from '@celeriac/core'
import { listFrameless } from '@celeriac/dag'
import { isDeepStrictEqual } from 'node:util'
import { bindDatasets } from '../dags/bind-datasets.ts'
import { readDocument, type RegistrationDeps } from '../dags/register-document.ts'
import { listBundles } from '../dags/unscreened-bundles.ts'
import { checkPools, poolUsesOf } from '../pools/unknown-pools.ts'
import { followsNewest } from '../schedules/dag-schedules.ts'
import { listSourceDags } from '../schedules/dag-sources.ts'
import { describeUnfilledReference } from '../schedules/unfilled-references.ts'

export type CompilingDeps = Pick<RegistrationDeps, 'store' | 'algorithms' | 'documents'>

const mostNamed = 5

const wordings: Readonly<Record<string, string>> = {
  'params.frames': 'would get pandas frames instead of plain ones',
  'params.rare_positive': 'would take the rarer label as positive, unless a version serves',
  'params.require_inputs': 'would require every input that training always had',
  'params.list_answers': 'would answer lists instead of JSON text',
  'params.keep_missing': 'would keep blank cells under != and not_in',
  'defaults.learners': 'would leave the label alone',
  'defaults.keepsCopies': 'would keep copies of a row together',
  'defaults.prepares': 'would prepare text and gaps',
  templates: 'would have ${{ … }} filled in',
}

/** Empty if publishing the source again would change nothing. Throws if the store is unreachable. */
export async function findSourceChanges(stored: DagVersionRecord, deps: CompilingDeps): Promise<string[]> {
  const compiled = await compile(stored, deps)
  const changes =
    'plan' in compiled
      ? comparePlans(stored.plan, compiled.plan)
      : compiled.problems
          .slice(0, mostNamed)
          .map(({ code, path }) => `it would be refused with ${code}${path === '' ? '' : ` at ${path}`}`)
  if (stored.plan.revision !== undefined) return changes
  const unfilled = describeUnfilledReference(stored.plan)
  if (unfilled !== null)
    changes.unshift(
      `no schedule or backfill can start this version, because it ${unfilled}; publish it again, then backfill with --reprocess all`,
    )
  const schedules = (await deps.store.listDagSchedules(stored)).filter(followsNewest)
  if (schedules.some((schedule) => listSourceDags(schedule).length > 0))
    changes.push(
      'its schedule would go by the due times of its sources, so a run by hand would not stand in for one',
    )
  if (listBundles(stored.plan).length > 0)
    changes.push('its stored files may include ones that git ignores, so change any secret in those')
  return changes
}

async function compile(
  { source, name }: DagVersionRecord,
  deps: CompilingDeps,
): Promise<{ readonly plan: DagPlan } | { readonly problems: readonly ProblemView[] }> {
  try {
    const { plan } = await bindDatasets(await readDocument(source, name, deps), deps)
    const problems = (await checkPools(poolUsesOf(plan), deps.store)).filter(isError)
    return problems.length === 0 ? { plan } : { problems }
  } catch (error) {
    if (!isAppError(error) || error.code !== 'VALIDATION_DAG_INVALID') throw error
    return { problems: (error.details['problems'] as unknown as ProblemView[]).filter(isError) }
  }
}

const isError = ({ severity }: ProblemView): boolean => severity === 'error'

const listDifferingKeys = (one: object, other: object): string[] => {
  const [before, after] = [new Map(Object.entries(one)), new Map(Object.entries(other))]
  return [...new Set([...before.keys(), ...after.keys()])].filter(
    (key) => !isDeepStrictEqual(before.get(key) ?? null, after.get(key) ?? null),
  )
}

/** The settings of a plan that bear on its runs. An empty list of parameters is the same as none. */
const settingsOf = ({
  parameters = [],
  scheduleValues = {},
  notify,
  timeoutMs,
  pool,
  priority,
}: DagPlan) => ({
  parameters,
  'schedule.parameters': scheduleValues,
  notify,
  timeout: timeoutMs,
  pool,
  priority,
})

function comparePlans(stored: DagPlan, today: DagPlan): string[] {
  const idsByChange = new Map<string, string[]>()
  const frameless = new Set(listFrameless(stored))
  for (const operator of today.operators)
    for (const key of compareOperators(stored.operators[operator.ordinal], operator)) {
      // Frames do not matter to an operator without ports.
      if (key === 'params.frames' && !frameless.has(operator.id)) continue
      const change = wordings[key] ?? `would have another ${key}`
      idsByChange.set(change, [...(idsByChange.get(change) ?? []), operator.id].slice(0, mostNamed + 1))
    }
  return [
    ...listDifferingKeys(settingsOf(stored), settingsOf(today)).map((key) => `its ${key} would change`),
    ...[...idsByChange].map(
      ([change, ids]) =>
        `${ids.slice(0, mostNamed).join(', ')}${ids.length > mostNamed ? ', …' : ''} ${change}`,
    ),
  ]
}

function compareOperators(stored: PlanOperator | undefined, today: PlanOperator): string[] {
  const params = listDifferingKeys(stored?.params ?? {}, today.params)
    // The rule for the positive label does not matter to an operator that names it.
    .filter((name) => name !== 'rare_positive' || today.params['pre_value'] == null)
    // Every deployment holds a doubtful version, whatever its plan says.
    .filter((name) => name !== 'on_doubt')
    .map((name) => `params.${name}`)
  // The learners of a split only tell it which columns to compare.
  const defaults = (today.defaults?.keepsCopies ? ['keepsCopies', 'prepares'] : ['learners', 'prepares'])
    .filter((name) => name in (today.defaults ?? {}) && !(name in (stored?.defaults ?? {})))
    .map((name) => `defaults.${name}`)
  const others = listDifferingKeys(stored ?? {}, today).filter(
    (key) => key !== 'params' && key !== 'defaults',
  )
  return [...params, ...defaults, ...others]
}
