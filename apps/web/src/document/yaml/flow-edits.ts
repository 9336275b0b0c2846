import type { JsonObject, JsonValue } from '@celeriac/core'
import type { YamlSequence, YamlMapping } from '@celeriac/dag'
import { isScalar, printJson } from '../json.ts'
import type { Editing } from './editing.ts'
import { planMapping } from './mapping-plan.ts'
import { matchItems } from './match-items.ts'
import { type FlowStyle, flowStyleOf, printFlow, printLike, printKey } from './print.ts'
import { lineStart, nextMeaning } from './source.ts'

/** A part of a flow collection as it stands in the text. */
interface Part {
  readonly start: number
  readonly end: number
}

/** A new part, behind one that stays, or before all of them. */
interface NewPart {
  readonly after: number | null
  readonly text: string
}

export function changeFlowList(editing: Editing, node: YamlSequence, wanted: readonly JsonValue[]): boolean {
  // An empty list tells nothing of how its owner would fill it.
  if (node.items.length === 0) return false
  const style = styleIn(editing, node)
  const parts = node.items.map(({ outer, end }) => ({ start: outer, end }))
  const matches = matchItems(node.value, wanted)
  const added: NewPart[] = []
  const kept = new Set<number>()
  let after: number | null = null
  for (const { old, value } of matches) {
    const item = old === null ? undefined : node.items[old]
    if (old === null || item === undefined) {
      added.push({ after, text: printPart(editing, node, parts, value, style) })
      continue
    }
    after = old
    kept.add(old)
    if (editing.change(item, value)) continue
    editing.edits.replace(item.outer, item.end, printPart(editing, node, parts, value, style))
  }
  return changeParts(editing, node, parts, kept, added, style)
}

export function changeFlowMapping(editing: Editing, node: YamlMapping, wanted: JsonObject): boolean {
  const { edits } = editing
  const style = styleIn(editing, node)
  const entries = [...node.merges, ...node.written.values()].toSorted((a, b) => a.keyStart - b.keyStart)
  if (entries.length === 0) return false
  const parts = entries.map((entry) => ({
    start: entry.keyStart,
    end: Math.max(entry.colonEnd, entry.node.end),
  }))
  const plan = planMapping(node, wanted)
  const keyOf = (name: string): string => (style?.isJson === true ? JSON.stringify(name) : printKey(name))
  for (const entry of plan.kept) {
    const value = wanted[entry.name]
    if (plan.renamed?.entry === entry) edits.replace(entry.keyStart, entry.keyEnd, keyOf(plan.renamed.name))
    if (plan.renamed?.entry === entry || value === undefined || node.merges.includes(entry)) continue
    if (editing.change(entry.node, value)) continue
    const printed = printPart(editing, node, parts, value, style)
    const { node: old, colonEnd, keyEnd } = entry
    if (old.kind !== 'scalar' || old.form !== 'empty') edits.replace(old.outer, old.end, printed)
    else edits.insert(Math.max(colonEnd, old.end), colonEnd === keyEnd ? `: ${printed}` : ` ${printed}`)
  }
  const kept = new Set(plan.kept.map((entry) => entries.indexOf(entry)))
  const added = plan.added.map(({ name, value, after }) => ({
    after: after === null ? null : entries.indexOf(after),
    text: `${keyOf(name)}${style?.colon ?? ': '}${printPart(editing, node, parts, value, style)}`,
  }))
  return changeParts(editing, node, parts, kept, added, style)
}

function styleIn({ text, flow, isJson }: Editing, node: YamlSequence | YamlMapping): FlowStyle | null {
  const style = flowStyleOf(text, node) ?? flow
  return isJson && style !== null ? { ...style, isJson, padding: '' } : style
}

/** What parts are separated by, line breaks included. */
function separatorOf(
  text: string,
  node: YamlSequence | YamlMapping,
  parts: readonly Part[],
  style: FlowStyle | null,
): string {
  const [first, second] = parts
  const usual = style?.comma ?? ', '
  if (first === undefined) return usual
  const isAlone = second === undefined
  const between = isAlone
    ? `,${text.slice(node.start + 1, first.start)}`
    : text.slice(first.end, second.start)
  if (!/^\s*,\s*$/.test(between)) return usual
  return isAlone && !/[\r\n]/.test(between) ? usual : between
}

/** In JSON with a value per line new values are written so too. */
function printPart(
  editing: Editing,
  node: YamlSequence | YamlMapping,
  parts: readonly Part[],
  value: JsonValue,
  style: FlowStyle | null,
): string {
  const { text, writing } = editing
  if (isScalar(value)) {
    const first = node.kind === 'sequence' ? node.items[0] : undefined
    const isQuoted = style?.isJson !== true && first?.kind === 'scalar' && !first.isAlias
    return isQuoted ? printLike(value, first.form) : printFlow(value, style)
  }
  if (style?.isJson !== true || !/[\r\n]/.test(separatorOf(text, node, parts, style)))
    return printFlow(value, style)
  // The first indented line of a document shows one level.
  const indent = /^[ \t]+/m.exec(text)?.[0] ?? writing.indent
  const line = /^[ \t]*/.exec(text.slice(lineStart(text, parts[0]?.start ?? node.start)))?.[0] ?? ''
  return printJson(value, indent).replaceAll('\n', writing.lineBreak + line)
}

function changeParts(
  { text, edits }: Editing,
  node: YamlSequence | YamlMapping,
  parts: readonly Part[],
  kept: ReadonlySet<number>,
  added: readonly NewPart[],
  style: FlowStyle | null,
): boolean {
  const separator = separatorOf(text, node, parts, style)
  if (kept.size === 0) {
    const [first, last] = [parts[0], parts.at(-1)]
    if (first === undefined || last === undefined) return false
    const isBare = added.length === 0
    const inner = added.map((part) => part.text).join(separator)
    edits.replace(isBare ? node.start + 1 : first.start, isBare ? node.end - 1 : last.end, inner)
    return true
  }
  const first = Math.min(...kept)
  for (const { after, text: inserted } of added) {
    if (after === null) edits.insert(parts[first]?.start ?? 0, inserted + separator)
    else edits.insert(parts[after]?.end ?? 0, separator + inserted)
  }
  for (let from = 0; from < parts.length; from += 1) {
    if (kept.has(from)) continue
    let to = from
    while (to + 1 < parts.length && !kept.has(to + 1)) to += 1
    removeRun(text, edits, parts, from, to)
    from = to
  }
  return true
}

/** Takes parts out with the comma behind them; at the end with the one before, unless a comment stands there. */
function removeRun(
  text: string,
  edits: Editing['edits'],
  parts: readonly Part[],
  from: number,
  to: number,
): void {
  const [start, end] = [parts[from]?.start ?? 0, parts[to]?.end ?? 0]
  const [before, next] = [parts[from - 1]?.end, parts[to + 1]?.start]
  if (next !== undefined) edits.replace(start, next, '')
  else if (before !== undefined && !text.slice(before, start).includes('#')) edits.replace(before, end, '')
  else {
    const comma = nextMeaning(text, end)
    edits.replace(start, text[comma] === ',' ? comma + 1 : end, '')
  }
}
