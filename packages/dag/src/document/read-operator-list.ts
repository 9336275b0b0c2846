import { show, typeNameOf } from '../values/show-value.ts'
import type { DocumentPath } from './problems/document-path.ts'
import type { DagLimits } from './limits.ts'
import { operatorIdFault } from '../names/name-faults.ts'
import type { ProblemList } from './problems/problem-list.ts'
import { converted } from './problems/schema-problems.ts'
import type { YamlEntry, YamlMapping } from './yaml/yaml-tree.ts'

const listPath = ['dag', 'operator_list'] as const

/** Reads `dag.operator_list`: the ids in order, each once. Null when it is no list. */
export function readOperatorList(
  dag: YamlMapping,
  limits: DagLimits,
  problems: ProblemList,
): ReadonlyMap<string, DocumentPath> | null {
  const node = dag.entries.get('operator_list')?.node
  if (node?.kind !== 'sequence') {
    const given = node?.value ?? null
    const message = `operator_list must be a list of operator ids, got ${typeNameOf(given)} ${show(given)}`
    problems.add({ code: given === null ? 'no_operators' : 'wrong_type', message, path: listPath })
    return null
  }
  const listed = new Map<string, DocumentPath>()
  if (node.items.length === 0) {
    problems.add({ code: 'no_operators', message: 'operator_list names no operator', path: listPath })
  }
  if (node.items.length > limits.operators) {
    const message = `${node.items.length} operators exceed the limit of ${limits.operators}; split the DAG`
    problems.add({ code: 'too_many_operators', message, path: listPath })
  }
  for (const [position, { value }] of node.items.slice(0, limits.operators).entries()) {
    const path = [...listPath, position]
    if (typeof value === 'object') {
      const message = `an operator id must be a string, got ${typeNameOf(value)} ${show(value)}`
      problems.add({ code: 'wrong_type', message, path })
      continue
    }
    // The id goes on as a text, so that what refers to it is not reported as well.
    const id = String(value)
    if (typeof value !== 'string') {
      const message = `an operator id must be a string; put ${show(value)} in quotes`
      problems.add({ code: 'wrong_type', message, path, suggestion: converted(value, 'string') })
    }
    if (listed.has(id)) {
      problems.add({ code: 'duplicate_operator', message: `${show(id)} is listed twice`, path })
      continue
    }
    checkId(id, path, problems)
    listed.set(id, path)
  }
  return listed
}

/** Without `operator_list`, the operators are those of `operator_details`, in the order in which they are written. */
export function listDescribedOperators(
  details: ReadonlyMap<string, YamlEntry>,
  limits: DagLimits,
  problems: ProblemList,
): ReadonlyMap<string, DocumentPath> {
  const path = ['dag', 'operator_details']
  if (details.size === 0)
    problems.add({ code: 'no_operators', message: 'operator_details describes no operator', path })
  if (details.size > limits.operators) {
    const message = `${details.size} operators exceed the limit of ${limits.operators}; split the DAG`
    problems.add({ code: 'too_many_operators', message, path, atKey: true })
  }
  const listed = new Map([...details.keys()].map((id) => [id, [...path, id]]))
  for (const [id, place] of listed) checkId(id, place, problems)
  return listed
}

function checkId(id: string, path: DocumentPath, problems: ProblemList): void {
  const fault = operatorIdFault(id)
  if (fault === null) return
  problems.add({
    code: 'invalid_operator_id',
    message: `the operator id ${show(id)} ${fault}`,
    path,
    atKey: path[1] === 'operator_details',
  })
}
