import { joinParts, listForm, mappingForm, partOf, type Exact, type ValueForm } from '@celeriac/core'
import type { YamlNode } from './yaml-tree.ts'

/** One entry of `types` may stand for thousands of parts, so each part takes only as much as a real type needs. */
const longestType = 80

/** The form of a node as it is written, together with the Python `types` that YAML cannot express. */
export function formOf(node: YamlNode | undefined, types: ValueForm = null): ValueForm {
  if (node === undefined) return null
  if (node.kind === 'scalar')
    return typeof types === 'string' && types.length <= longestType ? types : (node.numberForm ?? null)
  const form =
    node.kind === 'sequence'
      ? listForm(node.items.map((item, index) => formOf(item, partOf(types, index))))
      : mappingForm([...node.entries].map(([key, entry]) => [key, formOf(entry.node, partOf(types, key))]))
  const { type, keys } = typeof types === 'string' ? {} : (types ?? {})
  if (node.kind === 'sequence') return type === 'tuple' ? { ...form, type } : form
  if (keys === undefined) return form
  const own = joinParts(
    [...node.entries.keys()].map((key) => [key, formOfKey(key, partOf(keys as ValueForm, key))]),
  )
  return own === null ? form : { ...form, keys: own }
}

const sizes = new WeakMap<object, number>()

function formOfKey(key: string, form: ValueForm): ValueForm {
  if (form === null || typeof form === 'string') return (form?.length ?? 0) <= longestType ? form : null
  const size = sizes.get(form) ?? JSON.stringify(form).length
  sizes.set(form, size)
  return size <= longestType + 10 * key.length ? form : null
}

export const exactOf = (node: YamlNode): Exact => ({ value: node.value, form: formOf(node) })

export const nodeAt = (node: YamlNode | undefined, ...keys: readonly string[]): YamlNode | undefined =>
  keys.reduce((parent, key) => (parent?.kind === 'mapping' ? parent.entries.get(key)?.node : undefined), node)
