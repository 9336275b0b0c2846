/** Finds the form of an operator's params or arguments, under the names that the plan has for them. */
import {
  isMapping,
  joinParts,
  mappingForm,
  needsForm,
  partOf,
  replaceParts,
  type ValueForm,
} from '@celeriac/core'
import { listDefaultForms } from '../../manifest/exact-defaults.ts'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import { canonicalParamName, nestedAlgorithm } from '../../manifest/param-names.ts'
import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import { exactOf, formOf, nodeAt } from '../yaml/node-form.ts'
import type { YamlMapping, YamlNode } from '../yaml/yaml-tree.ts'
import type { OperatorKind } from './operator.ts'
import type { OperatorSite, OperatorWork } from './operator-site.ts'

export function readOperatorForm(
  kind: OperatorKind,
  { manifest }: OperatorWork,
  site: OperatorSite,
): ValueForm {
  const { details } = site
  if (kind === 'task') return joinParts(['args', 'kwargs'].map((key) => [key, formOf(nodeAt(details, key))]))
  const params = nodeAt(details, kind === 'algo_name' ? 'params' : kind)
  if (manifest == null) return null
  const parts =
    params?.kind !== 'mapping'
      ? []
      : manifest.algo_name === pythonStepAlgorithm
        ? listPythonParts(params, site)
        : listParts(params, manifest, site)
  const defaults = listDefaultForms(manifest).filter(
    ([name]) => !entriesOf(params).some((given) => canonicalParamName(manifest, given.name) === name),
  )
  // Defaults join the params later, so no form may stand for `each` of them.
  return replaceParts(
    null,
    [...defaults, ...parts].map(([name, form]) => [['params', name], form]),
  )
}

/** The SDK writes `python_types` for tuples, dates and keys that are not text. */
export function readPythonTypes(key: 'params' | 'for_each', { details }: OperatorSite): ValueForm {
  const types = nodeAt(details, 'python_types', key)?.value
  return isMapping(types) ? types : null
}

type Part = readonly [string, ValueForm]

const entriesOf = (node: YamlNode | undefined) => (node?.kind === 'mapping' ? [...node.entries.values()] : [])

function listParts(params: YamlMapping, manifest: AlgorithmManifest, { context }: OperatorSite): Part[] {
  const parts: Part[] = []
  for (const { name: key, node } of params.entries.values()) {
    if (node.kind === 'scalar' && !needsForm(exactOf(node))) continue
    const name = canonicalParamName(manifest, key)
    const nested = nestedAlgorithm(manifest, name, params.value, context.algorithms)
    const inner =
      nested &&
      entriesOf(node).map((each): Part => [canonicalParamName(nested, each.name), formOf(each.node)])
    parts.push([name, inner === undefined ? formOf(node) : mappingForm(inner)])
  }
  return parts
}

function listPythonParts(params: YamlMapping, site: OperatorSite): Part[] {
  const [given, schema] = [nodeAt(params, 'params'), nodeAt(params, 'schema')]
  const types = readPythonTypes('params', site)
  const parts = new Map(entriesOf(given).map(({ name, node }) => [name, formOf(node, partOf(types, name))]))
  for (const { name, node } of entriesOf(nodeAt(schema, 'properties'))) {
    const usual = nodeAt(node, 'default')
    if (usual !== undefined && !parts.has(name)) parts.set(name, formOf(usual))
  }
  return [
    ['params', mappingForm([...parts])],
    ['schema', schema !== undefined && needsForm(exactOf(schema)) ? formOf(schema) : null],
    ...entriesOf(params)
      .filter(({ name, node }) => ['args', 'env'].includes(name) && needsForm(exactOf(node)))
      .map(({ name, node }): Part => [name, formOf(node)]),
  ]
}
