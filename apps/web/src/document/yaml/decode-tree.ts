import { createOrdered, decodeExact, parseExact, type JsonValue } from '@celeriac/core'
import { mapChildren, type YamlNode, type YamlScalar } from '@celeriac/dag'
import { hasMeaningfulOrder } from '../json.ts'

/** Decodes the value of each node, so that an edit sees the difference between 1.0 and 1, and the order in a value. */
export function decodeTree(node: YamlNode, depth = 0, key = ''): YamlNode {
  if (node.kind === 'scalar') {
    if (node.numberForm === undefined) return node
    // An argument 2.0 is sent as text. It must still read back as the float that a field has written there.
    if (node.numberForm === 'text' && /^-?(?:0|[1-9]\d{0,14})\.0$/.test(String(node.value)))
      return { ...node, value: decodeExact(parseExact(String(node.value))) as number }
    // A long integer in a place that refuses it has no value. The editor still shows it, with its problem.
    const value = decodeExact<YamlScalar['value']>({
      value: node.value ?? node.numberText ?? null,
      form: node.numberForm,
    })
    return value === node.value ? node : { ...node, value }
  }
  const decoded = mapChildren(node, (child, name) => decodeTree(child, depth + 1, name))
  if (decoded.kind !== 'mapping' || !hasMeaningfulOrder(depth, key)) return decoded
  const entries = [...decoded.entries].map(([name, entry]): [string, JsonValue] => [name, entry.node.value])
  return { ...decoded, value: createOrdered(entries) }
}
