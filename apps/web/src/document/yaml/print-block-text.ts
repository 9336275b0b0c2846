import type { JsonValue } from '@celeriac/core'
import type { YamlScalar } from '@celeriac/dag'
import type { EditList } from './edit-list.ts'
import { afterBreak, columnOf, lineEnd, lineStart } from './source.ts'

/** Texts that `|` can hold: no blank at the beginning, no line breaks beyond one at the end, nothing unprintable. */
const fitsLiteral = /^[^\s\p{Cc}\u0085\u2028\u2029\uFEFF](?:[^\p{Cc}\u0085\u2028\u2029\uFEFF]|[\t\n])*$/u

export const isBlockText = (value: JsonValue): value is string =>
  typeof value === 'string' && value.includes('\n') && fitsLiteral.test(value) && !/\n\s+$/.test(value)

/** A new text of several lines, such as code: its `|`, and its lines without indentation. */
export const splitBlockText = (text: string): { readonly header: string; readonly lines: string[] } => ({
  header: text.endsWith('\n') ? '|' : '|-',
  lines: text.replace(/\n$/, '').split('\n'),
})

/** Changes a text of several lines, and leaves it one: `|` with its lines below. False for what does not fit. */
export function printBlockText(text: string, node: YamlScalar, wanted: JsonValue, edits: EditList): boolean {
  if (typeof wanted !== 'string' || !fitsLiteral.test(wanted) || wanted.endsWith('\n\n')) return false
  const headerEnd = lineEnd(text, node.start)
  const bodyStart = afterBreak(text, headerEnd)
  if (bodyStart >= node.end) return false
  const indicator = /^[|>][-+\d]*/.exec(text.slice(node.start, headerEnd))?.[0] ?? ''
  const firstLine = /^[ \t\r\n]*/.exec(text.slice(bodyStart, node.end))?.[0] ?? ''
  const column = columnOf(text, bodyStart + firstLine.length)
  if (column === 0 || /\d/.test(indicator)) return false
  const lineBreak = text.slice(headerEnd, bodyStart)
  const { header, lines } = splitBlockText(wanted)
  edits.replace(node.start, node.start + indicator.length, header)
  edits.replace(
    lineStart(text, bodyStart),
    node.end,
    lines.map((line) => (line === '' ? '' : ' '.repeat(column) + line)).join(lineBreak),
  )
  return true
}
