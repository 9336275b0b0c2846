import type { JsonObject, JsonValue } from '@celeriac/core'
import type { YamlEntry, YamlSequence, YamlMapping, YamlNode } from '@celeriac/dag'
import { isObject } from '../json.ts'
import type { Editing } from './editing.ts'
import { planMapping } from './mapping-plan.ts'
import { matchItems } from './match-items.ts'
import { isBlockText, splitBlockText } from './print-block-text.ts'
import { printBlock, printEntry, printKey } from './print.ts'
import { afterBreak, columnOf, isBlank, lineEnd, lineStart, nextMeaning } from './source.ts'

/** Changes a mapping with a key per line. */
export function changeBlockMapping(editing: Editing, node: YamlMapping, wanted: JsonObject): boolean {
  const { text, edits, writing } = editing
  const { kept, removed, added, renamed } = planMapping(node, wanted)
  const [first] = kept
  const [firstWritten] = [...node.merges, ...node.written.values()].toSorted(
    (a, b) => a.keyStart - b.keyStart,
  )
  if (first === undefined || firstWritten === undefined) return false
  const column = columnOf(text, firstWritten.keyStart)
  for (const entry of kept) {
    const value = wanted[entry.name]
    if (renamed?.entry === entry) edits.replace(entry.keyStart, entry.keyEnd, printKey(renamed.name))
    else if (value !== undefined && !node.merges.includes(entry)) changeValue(editing, entry, value, column)
  }
  for (const entry of removed) {
    const line = lineStart(text, entry.keyStart)
    const end = blockEnd(text, endOf(entry), column)
    // The first key of a list's item stands behind its dash: the item is written anew.
    if (!isBlank(text, line, entry.keyStart)) return false
    removeLines(editing, line, end)
  }
  const samples = added.length === 0 ? [] : [...node.written.values()]
  for (const { name, value, after } of added) {
    const sample =
      samples.findLast((entry) => kindOf(value) === entry.node.kind && !entry.node.isAlias) ?? null
    const lines = printEntry(name, value, sample, writing)
    const indent = ' '.repeat(column)
    if (after === null)
      edits.insert(first.keyStart, lines.map((line) => line + writing.lineBreak + indent).join(''))
    else {
      const at = blockEnd(text, endOf(after), column)
      edits.insert(at, lines.map((line) => writing.lineBreak + indent + line).join(''))
    }
  }
  return true
}

const kindOf = (value: JsonValue): YamlNode['kind'] =>
  Array.isArray(value) ? 'sequence' : isObject(value) ? 'mapping' : 'scalar'

const endOf = ({ colonEnd, node }: YamlEntry): number => Math.max(colonEnd, node.end)

/** End of the last line of a value, with the comments below it that are indented deeper than its key. */
function blockEnd(text: string, valueEnd: number, column: number): number {
  let end = lineEnd(text, valueEnd)
  for (;;) {
    const next = afterBreak(text, end)
    const comment = /^[ \t]*(?=#)/.exec(text.slice(next, next + 200))?.[0]
    if (next === end || comment === undefined || comment.length <= column) return end
    end = lineEnd(text, next)
  }
}

/** Takes whole lines out, with the line break before them; what follows on the last one is a comment of theirs. */
function removeLines({ text, edits }: Editing, line: number, end: number): void {
  const before = line >= 2 && text.slice(line - 2, line) === '\r\n' ? line - 2 : Math.max(0, line - 1)
  if (line === 0 || (line === 1 && text.startsWith('\uFEFF'))) edits.replace(line, afterBreak(text, end), '')
  else edits.replace(before, end, '')
}

/** Changes the value of a key, or writes it anew: beside the key, or below it. */
function changeValue(editing: Editing, entry: YamlEntry, value: JsonValue, column: number): void {
  const { node, colonEnd } = entry
  const { text, edits, writing } = editing
  const isOneLine =
    node.kind === 'scalar' && ['plain', 'single', 'double'].includes(node.form) && node.outer === node.start
  const end = lineEnd(text, node.end)
  // Code that grows a second line becomes a block, unless a comment below would become a part of it.
  if (isOneLine && node.value !== value && isBlockText(value) && blockEnd(text, end, column) === end) {
    const { header, lines } = splitBlockText(value)
    edits.replace(node.start, node.end, header)
    edits.insert(
      end,
      lines.map((line) => writing.lineBreak + ' '.repeat(column) + writing.indent + line).join(''),
    )
    return
  }
  if (editing.change(node, value)) return
  const isBelow = node.kind !== 'scalar' && !node.isFlow && !node.isAlias
  const sample = node.kind === 'scalar' || node.isAlias ? null : node
  const printed = printBlock(value, sample !== null && sizeOf(sample) > 0 ? sample : null, writing)
  // An anchor stays: others may refer to it. A tag goes: it said how to read the old value.
  const properties = text.slice(node.outer, node.start).trimEnd()
  const slot = properties === '' || properties.includes('!') ? colonEnd : node.outer + properties.length
  if ('beside' in printed) {
    if (isBelow) edits.replace(lineEnd(text, slot), node.end, '')
    if (isBelow || (node.kind === 'scalar' && node.form === 'empty')) edits.insert(slot, ` ${printed.beside}`)
    else edits.replace(properties.includes('!') ? node.outer : node.start, node.end, printed.beside)
    return
  }
  const indent = writing.lineBreak + ' '.repeat(column) + writing.indent
  const lines = printed.below.map((line) => indent + line).join('')
  if (isBelow) edits.replace(lineEnd(text, slot), node.end, lines)
  else {
    edits.replace(slot, Math.max(slot, node.end), '')
    edits.insert(lineEnd(text, Math.max(slot, node.end)), lines)
  }
}

const sizeOf = (node: YamlNode): number =>
  node.kind === 'sequence' ? node.items.length : node.kind === 'mapping' ? node.written.size : 0

/** Changes a list with a dash per item. */
export function changeBlockList(editing: Editing, node: YamlSequence, wanted: readonly JsonValue[]): boolean {
  const { text, edits, writing } = editing
  const column = columnOf(text, node.start)
  const matches = matchItems(node.value, wanted)
  const kept = new Set(matches.flatMap(({ old }) => old ?? []))
  if (kept.size === 0 || text[node.start] !== '-') return false
  const dashOf = (at: number): number =>
    at === 0 ? node.start : nextMeaning(text, node.items[at - 1]?.end ?? node.start)
  for (const [at, item] of node.items.entries()) {
    if (kept.has(at)) continue
    const line = lineStart(text, dashOf(at))
    if (!isBlank(text, line, dashOf(at))) return false
    removeLines(editing, line, blockEnd(text, item.end, column))
  }
  const linesOf = (value: JsonValue, sample: YamlNode | null): readonly string[] => {
    const printed = printBlock(value, sample, writing)
    const lines = 'beside' in printed ? [printed.beside] : printed.below
    return lines.map((line, at) => (at === 0 ? `- ${line}` : `  ${line}`))
  }
  const indent = ' '.repeat(column)
  let after: number | null = null
  for (const { old, value } of matches) {
    const item = node.items[old ?? after ?? 0]
    if (item === undefined) return false
    if (old !== null) {
      after = old
      if (editing.change(item, value)) continue
      if (item.kind === 'scalar' && item.form === 'empty') return false
      const [firstLine = '', ...rest] = linesOf(value, null)
      edits.replace(
        item.outer,
        item.end,
        [firstLine.slice(2), ...rest.map((line) => indent + line)].join(writing.lineBreak),
      )
      continue
    }
    const lines = linesOf(value, item.isAlias ? null : item)
    if (after === null) {
      const first = dashOf(Math.min(...kept))
      edits.insert(first, lines.map((line) => line + writing.lineBreak + indent).join(''))
    } else {
      const at = blockEnd(text, item.end, column)
      edits.insert(at, lines.map((line) => writing.lineBreak + indent + line).join(''))
    }
  }
  return true
}
