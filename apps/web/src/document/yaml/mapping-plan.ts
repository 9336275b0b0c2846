import { orderedEntries, type JsonObject, type JsonValue } from '@celeriac/core'
import type { YamlEntry, YamlMapping } from '@celeriac/dag'
import { isEqual } from '../json.ts'

export interface AddedKey {
  readonly name: string
  readonly value: JsonValue
  /** The entry of the text that it follows; null: it comes first. */
  readonly after: YamlEntry | null
}

/** What has to become of the entries of a mapping. */
export interface MappingPlan {
  readonly kept: readonly YamlEntry[]
  readonly removed: ReadonlySet<YamlEntry>
  readonly added: readonly AddedKey[]
  /** An entry whose key alone changes. */
  readonly renamed: { readonly entry: YamlEntry; readonly name: string } | null
}

export function planMapping(node: YamlMapping, wanted: JsonObject): MappingPlan {
  // What `<<` brings in cannot be left out or be without its anchor: then its keys are written out.
  const isMergeOver =
    node.merges.some(({ node: source }) => source.kind === 'scalar') ||
    Object.keys(node.value).some((name) => !node.written.has(name) && !Object.hasOwn(wanted, name))
  const merged = isMergeOver ? {} : node.value
  const removed = [...node.written.values()].filter(({ name }) => !Object.hasOwn(wanted, name))
  const isAdded = ([name, value]: [string, JsonValue]): boolean =>
    !node.written.has(name) && !(Object.hasOwn(merged, name) && isEqual(merged[name], value))
  const entries = orderedEntries(wanted)
  const renamed = renamedIn(
    node,
    removed,
    entries.filter(isAdded),
    entries.map(([name]) => name),
  )
  const added: AddedKey[] = []
  let after: YamlEntry | null = isMergeOver ? null : (node.merges.at(-1) ?? null)
  for (const entry of entries) {
    const [name, value] = entry
    const own = name === renamed?.name ? renamed.entry : node.written.get(name)
    if (own !== undefined) after = own
    else if (isAdded(entry)) added.push({ name, value, after })
  }
  const gone = new Set([
    ...removed.filter((entry) => entry !== renamed?.entry),
    ...(isMergeOver ? node.merges : []),
  ])
  const all = [...node.merges, ...node.written.values()].toSorted((a, b) => a.keyStart - b.keyStart)
  return { kept: all.filter((entry) => !gone.has(entry)), removed: gone, added, renamed }
}

/** One key went, another came to the same place with the same value: somebody gave it another name. */
function renamedIn(
  node: YamlMapping,
  removed: readonly YamlEntry[],
  added: readonly (readonly [string, JsonValue])[],
  names: readonly string[],
): MappingPlan['renamed'] {
  const [[entry, second], [next, third]] = [removed, added]
  if (entry === undefined || next === undefined || second !== undefined || third !== undefined) return null
  const [name, value] = next
  const before = [...node.written.keys()]
  const isSamePlace = before[before.indexOf(entry.name) - 1] === names[names.indexOf(name) - 1]
  return isSamePlace && isEqual(entry.node.value, value) ? { entry, name } : null
}
