import type { JsonValue, PlanOperator } from '@celeriac/core'
import { show } from '../../values/show-value.ts'
import { earlyRules, orderEdge } from '../checks/implied-edges.ts'
import type { CheckedEdge, CheckedOperator } from '../checks/operator.ts'
import { operatorIdFault } from '../../names/name-faults.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagShape } from '../read-shape.ts'
import { yaml11Value } from '../../values/yaml11-values.ts'
import type { ParameterScope } from './parameter-scope.ts'
import { type Condition, type ConditionSite, readCondition } from './read-condition.ts'

const maxConditionCharacters = 10_000
const itemFault =
  'is not known in when, which decides for the whole operator; filter the list upstream instead'

export type Conditions = ReadonlyMap<CheckedOperator, Condition>

const guardId = (id: string): string => `${id}.when`

interface DocumentParts {
  readonly text: string
  readonly shape: DagShape
  readonly operators: ReadonlyMap<string, CheckedOperator>
  readonly scope: ParameterScope
}

/** Reads the `when` of each operator that has one. */
export function readConditions(
  { text, shape, operators, scope }: DocumentParts,
  problems: ProblemList,
): Conditions {
  const conditions = new Map<CheckedOperator, Condition>()
  let ids: ReadonlySet<string> | undefined
  for (const operator of operators.values()) {
    const details = shape.details.get(operator.id)?.node
    const when = details?.kind === 'mapping' ? details.entries.get('when') : undefined
    if (when === undefined || when.node.value === null) continue
    const path = [...operator.path, 'when']
    if (/\s!\s+$/.test(text.slice(when.keyAt, when.node.at))) {
      const message = 'YAML treats ! as a tag and drops it; write NOT to negate a condition'
      problems.add({ code: 'unsupported_tag', message, path })
    }
    ids ??= new Set(operators.keys())
    const [reader, hasItems] = [{ id: operator.id, itemFault }, operator.forEach !== null]
    const condition = checkWhen(operator, when.node.value, {
      operators,
      ids,
      scope,
      problems,
      path,
      reader,
      hasItems,
    })
    if (condition !== null) conditions.set(operator, condition)
  }
  return conditions
}

function checkWhen(
  { id, triggerRule }: CheckedOperator,
  when: JsonValue,
  site: ConditionSite,
): Condition | null {
  const refuse = (message: string): null => {
    site.problems.add({ code: 'invalid_value', message, path: site.path })
    return null
  }
  const meant = yaml11Value(when, ['boolean'])
  const text = typeof meant === 'boolean' || typeof meant === 'string' ? String(meant).trim() : ''
  if (text === '' || text.length > maxConditionCharacters)
    return refuse(
      `when must be an expression of at most ${maxConditionCharacters} characters, such as evaluate.auc > 0.75; got ${show(when)}`,
    )
  if (/^(?:always|on_failure|on_success)$/.test(text) && !site.scope.declares(text)) {
    const message =
      'when takes an expression; to run after failures, write trigger_rule: all_done or one_failed'
    site.problems.add({ code: 'unsupported_feature', message, path: site.path, atKey: true })
    return null
  }
  const idFault = site.ids.has(guardId(id)) ? 'is taken' : operatorIdFault(guardId(id))
  if (idFault !== null)
    return refuse(
      `the condition is evaluated as ${show(guardId(id))}, and that id ${idFault}; rename the operator`,
    )
  const condition = readCondition(text, site)
  if (!earlyRules.includes(triggerRule)) return condition
  if (condition.sources.length === 0) return { ...condition, words: [] }
  return refuse(`with trigger_rule ${triggerRule} the metrics may not exist yet; use all_done or none_failed`)
}

/** An operator runs after those whose metrics its condition names. */
export const conditionEdges = (conditions: Conditions): CheckedEdge[] =>
  [...conditions].flatMap(([to, { sources }]) =>
    sources.map((from) => orderEdge(from, to, [...to.path, 'when'])),
  )

/**
 * Puts a guard in front of each operator with a condition. The guard takes over its upstream operators and its trigger
 * rule, and succeeds or skips itself. So whoever cannot evaluate the condition cannot start the operator either.
 */
export function withGuards(
  written: readonly PlanOperator[],
  conditions: Conditions,
): readonly PlanOperator[] {
  if (conditions.size === 0) return written
  const operators = [...written]
  for (const [{ ordinal }, condition] of conditions) {
    const guarded = written[ordinal]
    if (guarded === undefined) continue
    const guard = operators.length
    operators.push(guardOf(guarded, guard, condition))
    // Under another rule a failed upstream operator must not hold it back once its guard has succeeded.
    const kept = guarded.triggerRule === 'all_success' ? guarded.upstream : []
    operators[ordinal] = { ...guarded, guard, triggerRule: 'all_success', upstream: [...kept, guard] }
  }
  const downstream = operators.map((): number[] => [])
  for (const { ordinal, upstream } of operators)
    for (const source of upstream) downstream[source]?.push(ordinal)
  return operators.map((operator) => ({ ...operator, downstream: downstream[operator.ordinal] ?? [] }))
}

function guardOf(
  { id, upstream, triggerRule, retry, priority }: PlanOperator,
  ordinal: number,
  condition: Condition,
): PlanOperator {
  const { expression, templates, references, sources, words } = condition
  return {
    ordinal,
    id: guardId(id),
    algoName: 'algo_local_condition',
    executor: 'local',
    params: { expression },
    ...(templates.length === 0 ? {} : { templates }),
    condition: { references, words, sources: sources.map((source) => source.ordinal) },
    inputs: [],
    upstream,
    downstream: [],
    triggerRule,
    retry,
    timeoutMs: null,
    ...(priority !== undefined && { priority }),
  }
}
