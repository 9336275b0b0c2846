import type { YamlEntry, YamlNode } from './yaml-tree.ts'

/** Returns the node itself if no child changes, and otherwise a copy, because aliases share their nodes. */
export function mapChildren(node: YamlNode, change: (child: YamlNode, key: string) => YamlNode): YamlNode {
  if (node.kind === 'scalar') return node
  if (node.kind === 'sequence') {
    const items = node.items.map((item) => change(item, ''))
    if (items.every((item, index) => item === node.items[index])) return node
    return { ...node, items, value: items.map(({ value }) => value) }
  }
  const changed: [string, YamlEntry][] = []
  for (const entry of node.entries.values()) {
    const child = change(entry.node, entry.name)
    if (child !== entry.node) changed.push([entry.name, { ...entry, node: child }])
  }
  if (changed.length === 0) return node
  return {
    ...node,
    entries: new Map([...node.entries, ...changed]),
    written: new Map([...node.written, ...changed.filter(([name]) => node.written.has(name))]),
    value: { ...node.value, ...Object.fromEntries(changed.map(([name, entry]) => [name, entry.node.value])) },
  }
}
