/** Command arguments, query parameters, headers and form fields are sent as text, so `1.10` and `007` stay as written. */
import { mapChildren } from './map-children.ts'
import { nodeAt } from './node-form.ts'
import type { YamlNode } from './yaml-tree.ts'

/** YAML writers spell a float like this. It is no version or code. */
const scientific = /^-?\d\.\d*e[-+]\d+$/

export const keepSentTexts = (root: YamlNode): YamlNode =>
  mapKeys(root, ['dag'], (dag) =>
    mapKeys(dag, ['operator_details'], (operators) => mapChildren(operators, keepInOperator)),
  )

const mapKeys = (node: YamlNode, keys: readonly string[], change: (child: YamlNode) => YamlNode): YamlNode =>
  mapChildren(node, (child, key) => (keys.includes(key) ? change(child) : child))

function keepInOperator(details: YamlNode): YamlNode {
  const name = nodeAt(details, 'algo_name')?.value
  if (typeof name !== 'string') return mapKeys(details, ['command', 'http'], keepInCall)
  return /^(?:algo_local_)?(?:command|http)$/.test(name) ? mapKeys(details, ['params'], keepInCall) : details
}

function keepInCall(call: YamlNode): YamlNode {
  const isForm = Object.entries(nodeAt(call, 'headers')?.value ?? {}).some(
    ([name, value]) =>
      name.toLowerCase() === 'content-type' &&
      typeof value === 'string' &&
      /x-www-form-urlencoded/i.test(value),
  )
  return mapKeys(call, ['args', 'query', 'headers', ...(isForm ? ['body'] : [])], (values) =>
    mapChildren(values, keepText),
  )
}

function keepText(node: YamlNode): YamlNode {
  if (node.kind !== 'scalar') return mapChildren(node, keepText)
  const { value, numberText: text } = node
  if (text === undefined || value === null) return node
  if (text === String(value) || scientific.test(text)) return node
  // The form sets this plan apart from one that an earlier release made of the same source.
  return { ...node, value: text, numberForm: 'text' }
}
