/**
 * Finds the syntax errors in a condition that are certain without a SQL parser, so that they are refused before
 * anything runs. DuckDB checks the rest on the worker.
 */
import { piecesOf } from './condition-names.ts'
import type { SqlToken } from './sql-tokens.ts'

const wordsOf = (text: string): ReadonlySet<string> => new Set(text.split(' '))

const infixes = '= == != <> < <= > >= * / % ^ ** || :: AND OR IS IN LIKE ILIKE THEN ELSE'
const needsOperandAfter = wordsOf(`${infixes} + - NOT BETWEEN CASE WHEN`)
const needsOperandBefore = wordsOf(`${infixes} END ) ,`)
const negatable = wordsOf('IN LIKE ILIKE')
const foreignOperators = new Map([
  ['&&', 'AND'],
  ['===', '='],
  ['!==', '!='],
  ['=>', '>='],
  ['=<', '<='],
])
const operator = /===|!==|&&|=>|=<|[<>=!]=|<>|\*\*|\|\||::|./gsu

export function findSyntaxError(tokens: readonly SqlToken[]): string | null {
  if (tokens.at(-1)?.isDoubtful === true) return null
  const words = splitWords(tokens)
  for (const [at, word] of words.entries()) {
    const [before, after] = [words[at - 1], words[at + 1]]
    const meant = foreignOperators.get(word)
    if (meant !== undefined) return `write ${meant} instead of ${word}`
    if (word === '{') return 'a reference has no braces here; write parameters.NAME or run.NAME'
    if (needsOperandBefore.has(word) && (before === undefined || (before === '(' && word !== ')')))
      return `a value is missing before ${word}`
    const isNegation = word === 'NOT' && negatable.has(after ?? '')
    if (needsOperandAfter.has(word) && !isNegation && (after === undefined || needsOperandBefore.has(after)))
      return `a value is missing after ${word}`
    if (before !== undefined && isValue(before) && isValue(word))
      return 'an operator is missing between two values'
  }
  const count = (wanted: string): number => words.filter((word) => word === wanted).length
  if (count('CASE') > count('END')) return 'CASE has no END'
  return count('BETWEEN') > count('AND') ? 'BETWEEN has no AND' : null
}

/** Numbers and dotted names. A plain word may be a keyword, as in `INTERVAL 1 DAY`. */
const isValue = (word: string): boolean => /^\d|^[^'].*\.\p{L}/u.test(word)

/** Words in upper case and whole operators, without white space and comments. */
function splitWords(tokens: readonly SqlToken[]): string[] {
  const pieces = piecesOf(tokens).map(({ written }) => written)
  const words: string[] = []
  let symbols = ''
  for (const piece of [...pieces, ' ']) {
    if (/^[=!<>*|&:]$/.test(piece)) {
      symbols += piece
      continue
    }
    words.push(...(symbols.match(operator) ?? []))
    symbols = ''
    if (!/^(?:\s|--|\/\*)/.test(piece)) words.push(piece.toUpperCase())
  }
  return words
}
