/** Small walks over a YAML text: what stands between values. */
import type { Punctuation } from '@celeriac/dag'
import { CHOMPING_MODE, type ScalarEvent } from 'js-yaml'

/** The first character at or after `from` that is neither blank, line break nor comment. */
export function nextMeaning(text: string, from: number): number {
  let at = from
  for (;;) {
    const character = text[at]
    if (character === '#') at = lineEnd(text, at)
    else if (character === ' ' || character === '\t' || character === '\n' || character === '\r') at += 1
    else return at
  }
}

/** Where the bracket of a flow collection stands, from the end of its last value. */
function closingBracket(text: string, from: number): number {
  let at = nextMeaning(text, from)
  while (text[at] === ',' || text[at] === ':') at = nextMeaning(text, at + 1)
  return at
}

/** End of the line of `at`, before its line break. */
export function lineEnd(text: string, at: number): number {
  for (let end = at; ; end += 1) {
    const character = text[end]
    if (character === undefined || character === '\n' || character === '\r') return end
  }
}

export function lineStart(text: string, at: number): number {
  for (let start = at; start > 0; start -= 1) {
    const before = text[start - 1]
    if (before === '\n' || before === '\r') return start
  }
  return 0
}

/** After the line break at `at`, if there is one. */
export const afterBreak = (text: string, at: number): number =>
  text[at] === '\r' && text[at + 1] === '\n' ? at + 2 : at < text.length ? at + 1 : at

export const columnOf = (text: string, at: number): number => {
  const start = lineStart(text, at)
  return at - start - (start === 0 && text.startsWith('\uFEFF') ? 1 : 0)
}

export const isBlank = (text: string, from: number, to: number): boolean =>
  /^[ \t\uFEFF]*$/.test(text.slice(from, to))

export const punctuationOf = (text: string): Punctuation => ({
  colonEnd(keyEnd) {
    const at = nextMeaning(text, keyEnd)
    return text[at] === ':' ? at + 1 : keyEnd
  },
  bracketEnd: (lastValueEnd) => closingBracket(text, lastValueEnd) + 1,
  blockScalar: (event) => ({ start: headerOf(text, event.valueStart), end: bodyEnd(text, event) }),
})

/** The `|` or `>` of a block scalar, from the first character of its text. */
function headerOf(text: string, bodyStart: number): number {
  const isWhole = bodyStart > 0 && /[\r\n]/.test(text[bodyStart - 1] ?? '')
  const end = isWhole ? bodyStart - (text.slice(bodyStart - 2, bodyStart) === '\r\n' ? 2 : 1) : bodyStart
  const line = lineStart(text, end)
  const header = /[|>][-+\d]{0,2}[ \t]*(?:[ \t]#.*)?$/.exec(text.slice(line, end))
  return header === null ? end : line + header.index
}

/** Blank lines after the text belong to it only where they are kept. */
function bodyEnd(text: string, { valueStart, valueEnd, chomping }: ScalarEvent): number {
  const body = text.slice(valueStart, valueEnd)
  const kept = chomping === CHOMPING_MODE.KEEP ? body.replace(/\r?\n$/, '') : body.trimEnd()
  if (kept !== '') return valueStart + kept.length
  const line = lineStart(text, valueStart)
  return line === valueStart && valueStart > 0
    ? valueStart - (text[valueStart - 2] === '\r' ? 2 : 1)
    : valueStart
}
