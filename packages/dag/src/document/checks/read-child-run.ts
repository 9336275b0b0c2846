import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import { z } from 'zod'
import { dagNameFault, operatorIdFault } from '../../names/name-faults.ts'
import { show } from '../../values/show-value.ts'
import { refuseUnknownKeys } from '../document-keys.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { checkSchema } from '../problems/schema-problems.ts'
import { present } from '../yaml/yaml-tree.ts'
import { engineWork, type OperatorSite, type OperatorWork, templatesIn } from './operator-site.ts'
import { readParamsAt } from './read-algorithm.ts'

/** Reads `run`. Whether that DAG exists and takes these parameters is known only when the child run starts. */
export function readChildRun(site: OperatorSite): OperatorWork {
  const { details, problems } = site
  const path = [...site.path, 'run']
  const node = present(details, 'run')
  const written = typeof node?.value === 'string' ? { dag: node.value } : readParamsAt('run', site)
  if (written === null) return {}
  const isKnown =
    node?.kind !== 'mapping' || refuseUnknownKeys(node, path, ['dag', 'parameters', 'output'], problems)
  const { dag: name = null, output: id = null, parameters: given = null } = written
  if (name === null && isKnown)
    problems.add({ code: 'missing_key', message: 'run needs dag: the name of the DAG to run', path })
  const dag = readName(name, dagNameFault, [...path, 'dag'], problems) ?? ''
  const output = readName(id, operatorIdFault, [...path, 'output'], problems)
  const params = { parameters: readValues(given ?? {}, [...path, 'parameters'], problems) }
  const templates = templatesIn({ values: { params }, locate: (steps) => [...path, ...steps.slice(1)] }, site)
  return engineWork({ kind: 'run', dag, ...(output !== null && { output }) }, params, templates)
}

function readName(
  value: JsonValue,
  faultOf: (name: string) => string | null,
  path: DocumentPath,
  problems: ProblemList,
): string | null {
  const name = value === null ? null : checkSchema(z.string(), value, path, problems)
  if (name === null) return null
  const fault = name.includes('${{')
    ? 'must be a fixed name; to choose, give several operators a when'
    : faultOf(name)
  if (fault !== null) problems.add({ code: 'invalid_value', message: `${path.at(-1)} ${fault}`, path })
  return name
}

function readValues(given: JsonValue, path: DocumentPath, problems: ProblemList): JsonObject {
  if (!isMapping(given)) {
    const message = `parameters must be a mapping from names to values, such as { shop: '\${{ item }}' }; got ${show(given)}`
    problems.add({ code: 'wrong_type', message, path })
    return {}
  }
  for (const [name, value] of Object.entries(given)) {
    if ([value].flat().every((item) => typeof item !== 'object')) continue
    const message = `${name} must be a string, a number, a boolean or a list of those, as every parameter is; got ${show(value)}`
    problems.add({ code: 'wrong_type', message, path: [...path, name] })
  }
  return given
}
