import type { DagPlan, PoolChoice } from '@celeriac/core'
import { maxPriority, poolNamePattern, poolNameRule, priorityRule } from '../../names/pool-choice.ts'
import { show } from '../../values/show-value.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { YamlEntry, YamlMapping } from '../yaml/yaml-tree.ts'

/** The `pool` and `priority` of a document, and of the operators that have their own. */
export interface PoolChoices {
  readonly ofDag: PoolChoice
  readonly byOperator: ReadonlyMap<string, PoolChoice>
}

type Key = keyof PoolChoice
const keys: readonly Key[] = ['pool', 'priority']

const rules: Readonly<Record<Key, { fits(value: unknown): boolean; readonly text: string }>> = {
  pool: {
    fits: (value) => typeof value === 'string' && poolNamePattern.test(value),
    text: `a name of ${poolNameRule}`,
  },
  priority: {
    fits: (value) => Number.isInteger(value) && Math.abs(Number(value)) <= maxPriority,
    text: priorityRule,
  },
}

export function readPools(
  document: YamlMapping,
  dag: YamlMapping,
  details: ReadonlyMap<string, YamlEntry>,
  problems: ProblemList,
): PoolChoices {
  const read = (
    mapping: YamlMapping,
    path: DocumentPath,
    objection: (key: Key, value: unknown) => string | null,
  ): PoolChoice => {
    const usable = keys.flatMap((key) => {
      const value = mapping.entries.get(key)?.node.value ?? null
      if (value === null) return []
      const why = rules[key].fits(value)
        ? objection(key, value)
        : `must be ${rules[key].text}, got ${show(value)}`
      if (why === null) return [[key, value] as const]
      problems.add({
        code: 'invalid_value',
        message: `${key} ${why}`,
        path: [...path, key],
        atKey: true,
      })
      return []
    })
    return Object.fromEntries(usable)
  }
  const top = read(document, [], () => null)
  const below = read(dag, ['dag'], (key, value) =>
    (top[key] ?? value) === value ? null : 'differs from the one at the top of the document; keep one',
  )
  const byOperator = new Map<string, PoolChoice>()
  for (const [id, { node }] of details) {
    if (node.kind !== 'mapping' || !(node.entries.has('pool') || node.entries.has('priority'))) continue
    byOperator.set(
      id,
      read(node, ['dag', 'operator_details', id], () => null),
    )
  }
  return { ofDag: { ...below, ...top }, byOperator }
}

export function withPools(plan: DagPlan, { ofDag, byOperator }: PoolChoices): DagPlan {
  const operators =
    byOperator.size === 0
      ? plan.operators
      : plan.operators.map((operator) => Object.assign({}, operator, byOperator.get(operator.id)))
  return Object.assign({}, plan, ofDag, { operators })
}
