import { ExactNumber, orderedEntries, stringifyDecoded, type JsonValue } from '@celeriac/core'
import type { ScalarForm, YamlEntry, YamlNode } from '@celeriac/dag'
import { dump } from 'js-yaml'
import { isList, isObject, isScalar } from '../json.ts'
import { isBlockText, splitBlockText } from './print-block-text.ts'
import { columnOf } from './source.ts'

/** How flow collections are written nearby. */
export interface FlowStyle {
  /** As in JSON: keys and texts in double quotes. */
  readonly isJson: boolean
  readonly colon: string
  readonly comma: string
  /** Blanks inside of braces. */
  readonly padding: string
}

/** New text in the manner of the document that it comes into. */
export interface Writing {
  readonly text: string
  readonly lineBreak: string
  /** Blanks of one level of indentation. */
  readonly indent: string
}

const usualFlow: FlowStyle = { isJson: false, colon: ': ', comma: ', ', padding: ' ' }

const plainWord = /^[\p{L}_][\p{L}\p{N}_-]*$/u
const otherMeaning = /^(?:null|true|false|yes|no|on|off|y|n)$/i
const plainNumber = /^-?\d{1,15}(?:\.\d+)?$/

/** Texts are quoted where a reader of YAML 1.1 would take them for something else. */
export function printScalar(value: JsonValue): string {
  // Nearly all values: a thousand moved operators are two thousand numbers.
  if (typeof value === 'number' && plainNumber.test(String(value))) return String(value)
  if (typeof value === 'boolean' || value === null) return String(value)
  if (typeof value === 'string' && plainWord.test(value) && !otherMeaning.test(value)) return value
  if (value instanceof ExactNumber) return stringifyDecoded(value)
  return dump([value], { flowLevel: 0, lineWidth: -1, noRefs: true }).trimEnd().slice(1, -1)
}

/** `y` of a coordinate needs no quotes: readers that take it for a boolean do so in no key. */
export const printKey = (name: string): string => (/^[yn]$/i.test(name) ? name : printScalar(name))

/** A new text in the quotes that the old one had. */
export function printLike(value: JsonValue, form: ScalarForm): string {
  if (typeof value !== 'string') return printScalar(value)
  if (form === 'double') return JSON.stringify(value)
  const fitsSingle = form === 'single' && !/[\p{Cc}\u0085\u2028\u2029\uFEFF]/u.test(value)
  return fitsSingle ? `'${value.replaceAll("'", "''")}'` : printScalar(value)
}

/** The style of the first flow collection in a node that tells; null without any. */
export function flowStyleOf(text: string, node: YamlNode | null): FlowStyle | null {
  if (node === null || node.kind === 'scalar' || node.isAlias) return null
  const parts = node.kind === 'sequence' ? node.items : [...node.written.values()].map((entry) => entry.node)
  const [first, second] = node.kind === 'mapping' ? [...node.written.values()] : []
  if (node.kind === 'mapping' && node.isFlow && first !== undefined)
    return mappingStyle(text, node.start, first, second)
  for (const part of parts.slice(0, 3)) {
    const style = flowStyleOf(text, part)
    if (style !== null) return style
  }
  const [one, two] = parts
  if (node.kind !== 'sequence' || !node.isFlow || one === undefined) return null
  const comma = two === undefined ? ', ' : text.slice(one.end, two.outer)
  const isJson = one.kind === 'scalar' && one.form === 'double'
  return { ...usualFlow, isJson, comma: /^,[ \t]*$/.test(comma) ? comma : ', ' }
}

function mappingStyle(
  text: string,
  start: number,
  first: YamlEntry,
  second: YamlEntry | undefined,
): FlowStyle {
  const colon = text.slice(first.keyEnd, first.node.outer)
  const comma = second === undefined ? '' : text.slice(first.node.end, second.keyStart)
  const isJson = text[first.keyStart] === '"'
  return {
    isJson,
    colon: /^:[ \t]+$/.test(colon) || (isJson && colon === ':') ? colon : ': ',
    comma: /^,[ \t]*$/.test(comma) ? comma : isJson && colon === ':' ? ',' : ', ',
    padding: /^[ \t]$/.test(text.slice(start + 1, first.keyStart)) ? ' ' : '',
  }
}

/** A value on one line. */
export function printFlow(value: JsonValue, style: FlowStyle | null): string {
  const { isJson, colon, comma, padding } = style ?? usualFlow
  const scalar = (part: JsonValue): string => (isJson ? stringifyDecoded(part) : printScalar(part))
  const print = (part: JsonValue): string => {
    if (isList(part)) return `[${part.map(print).join(comma)}]`
    if (!isObject(part)) return scalar(part)
    const name = isJson ? JSON.stringify : printKey
    const entries = orderedEntries(part).map(([key, own]) => `${name(key)}${colon}${print(own)}`)
    return entries.length === 0 ? '{}' : `{${padding}${entries.join(comma)}${padding}}`
  }
  return print(value)
}

const isFlat = (value: JsonValue): boolean =>
  isScalar(value) || (isList(value) === false && Object.values(value as object).every(isScalar))
const holdsBlockText = (value: JsonValue): boolean =>
  isObject(value) ? Object.values(value).some(holdsBlockText) : isBlockText(value)

/**
 * A value as lines below its key, or as text beside it. `sample` is a value of the same kind nearby: what it writes on one
 * line is written so here. Without one, lists of plain values and of edges are on one line, as the server writes them.
 */
export function printBlock(
  value: JsonValue,
  sample: YamlNode | null,
  writing: Writing,
): { readonly beside: string } | { readonly below: readonly string[] } {
  if (isScalar(value)) return { beside: printScalar(value) }
  const isEmpty = Object.keys(value as object).length === 0
  const isLikeFlow = sample !== null && sample.kind !== 'scalar' && sample.isFlow && !holdsBlockText(value)
  const isBlockLike = sample?.kind === 'sequence' && !sample.isFlow
  const isShort = isList(value) && !isBlockLike && value.every(isFlat)
  if (isEmpty || isLikeFlow || isShort) return { beside: printFlow(value, flowStyleOf(writing.text, sample)) }
  if (!isList(value))
    return { below: printEntries(value as { readonly [key: string]: JsonValue }, sample, writing) }
  const itemSample = sample?.kind === 'sequence' ? (sample.items[0] ?? null) : null
  return {
    below: value.flatMap((item) => {
      const printed = printBlock(item, itemSample, writing)
      const lines = 'beside' in printed ? [printed.beside] : printed.below
      return lines.map((line, at) => (at === 0 ? `- ${line}` : `  ${line}`))
    }),
  }
}

export function printEntries(
  entries: { readonly [key: string]: JsonValue },
  sample: YamlNode | null,
  writing: Writing,
): readonly string[] {
  const known = sample?.kind === 'mapping' ? sample.written : undefined
  return orderedEntries(entries).flatMap(([key, value]) =>
    printEntry(key, value, known?.get(key) ?? null, writing),
  )
}

export function printEntry(
  key: string,
  value: JsonValue,
  sample: YamlEntry | null,
  writing: Writing,
): readonly string[] {
  const { text, indent } = writing
  const name = printKey(key)
  if (isBlockText(value)) {
    const { header, lines } = splitBlockText(value)
    return [`${name}: ${header}`, ...lines.map((line) => indent + line)]
  }
  const printed = printBlock(value, sample?.node ?? null, writing)
  if ('below' in printed) return [`${name}:`, ...printed.below.map((line) => `${indent}${line}`)]
  const isOwnLine =
    sample !== null &&
    sample.node.kind !== 'scalar' &&
    /[\r\n]/.test(text.slice(sample.colonEnd, sample.node.outer))
  const isCollection = isList(value) || isObject(value)
  return isOwnLine && isCollection && Object.keys(value).length > 0
    ? [`${name}:`, `${indent}${printed.beside}`]
    : [`${name}: ${printed.beside}`]
}

/** How the document is written: its line breaks, and the indentation of its first nested mapping. */
export function writingOf(text: string, root: YamlNode | null): Writing {
  const lineBreak = /\r\n|\n|\r/.exec(text)?.[0] ?? '\n'
  return { text, lineBreak, indent: ' '.repeat(indentIn(text, root)) }
}

function indentIn(text: string, node: YamlNode | null): number {
  if (node?.kind !== 'mapping' || node.isFlow) return 2
  for (const { keyStart, node: inner } of node.written.values()) {
    if (inner.kind !== 'mapping' || inner.isFlow || inner.isAlias) continue
    const width = columnOf(text, inner.start) - columnOf(text, keyStart)
    if (width > 0 && width <= 8) return width
  }
  return 2
}
