import type { ProblemView } from '@celeriac/contracts/http'

/** Where the line and column of a problem are in the text. */
export function offsetOf(text: string, line: number, column: number): number {
  let at = 0
  for (let left = line - 1; left > 0; left -= 1) {
    const end = text.indexOf('\n', at)
    if (end === -1) return text.length
    at = end + 1
  }
  return Math.min(at + column - 1, text.length)
}

/** The word or quoted text that begins there. */
export function wordAt(text: string, offset: number): { readonly from: number; readonly to: number } {
  const rest = text.slice(offset, offset + 500)
  const word = /^(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*'|[^\s,:[\]{}]+)/.exec(rest)?.[0] ?? rest.slice(0, 1)
  return { from: offset, to: offset + word.length }
}

/** A suggestion stands for what is written at the place of the problem. */
export function withSuggestion(text: string, problem: ProblemView): string | null {
  const { line, column, suggestion, position } = problem
  if (line === null || column === null || suggestion === null) return null
  const { from, to } = wordAt(text, offsetOf(text, line, column))
  // Within SQL a name ends at any sign, as in `sum(amont)`.
  const name = position === undefined ? null : /^[\p{L}\p{N}_]+/u.exec(text.slice(from, to))
  return text.slice(0, from) + suggestion + text.slice(name === null ? to : from + name[0].length)
}
