/** Completions for the code editors. This module knows nothing of CodeMirror, so forms can import its types cheaply. */
import type { ColumnChoice } from '../columns-at.ts'
import type { FormInput } from '../form-scope.ts'
import {
  duckdbFunctions,
  expressionFunctions,
  expressionKeywords,
  queryKeywords,
  quoteName,
} from './sql-words.ts'

export type CodeLanguage =
  /** A query of DuckDB over the operator's inputs. */
  | 'query'
  /** SQL over the columns of one row. */
  | 'expression'
  /** SQL for somebody's own database, with `:name` placeholders. */
  | 'bound'
  | 'python'
  | 'text'

export interface CodeScope {
  readonly inputs: readonly FormInput[]
  readonly columns: readonly ColumnChoice[] | null
  /** The names of the values that the code gets: placeholders in SQL, keys of `params` in Python. */
  readonly values: readonly string[]
  readonly references: readonly string[]
}

export interface Suggestion {
  readonly label: string
  /** The text to insert, if it is not the label. */
  readonly insert?: string
  readonly detail?: string
  readonly kind: 'table' | 'column' | 'value' | 'keyword' | 'function'
}

export interface Suggestions {
  /** The part before the cursor that a suggestion replaces. */
  readonly typed: string
  /** The end of `typed` that labels are matched against. */
  readonly word: string
  /** Matches the closing characters after the cursor that a suggestion brings itself. */
  readonly closing?: RegExp
  /** The text before the word asks for a name, so the list opens before a letter is typed. */
  readonly isExpected: boolean
  readonly options: readonly Suggestion[]
}

const lastWord = (text: string): string => /[\p{L}\p{N}_]*$/u.exec(text.slice(-200))?.[0] ?? ''
const named = (kind: Suggestion['kind'], labels: readonly string[]): Suggestion[] =>
  labels.map((label) => ({ label, kind }))

function suggestReferences(before: string, { references }: CodeScope): Suggestions | null {
  const [typed, word = ''] = /\$(?:\{(?:\{\s*([^{}$\s]*))?)?$/.exec(before) ?? []
  if (typed === undefined) return null
  const options = references.map((name): Suggestion => ({
    label: name,
    insert: `\${{ ${name} }}`,
    kind: 'value',
  }))
  return { typed, word, closing: /^ ?\}{1,2}/, isExpected: true, options }
}

/** The input that a name stands for: `t1` itself, or an alias of it anywhere in the query. */
function findTable(name: string, text: string, inputs: readonly FormInput[]): FormInput | undefined {
  const aliases = [...text.matchAll(/\b(?:from|join|,)\s*(\w+)\s+(?:as\s+)?(?=(\w+))/gi)]
  const table = aliases.find(([, , alias]) => alias?.toLowerCase() === name.toLowerCase())?.[1] ?? name
  return inputs.find((input) => input.name === table.toLowerCase())
}

const sqlColumns = (columns: readonly ColumnChoice[] | null, table?: string): Suggestion[] =>
  (columns ?? []).map(({ name, type }) => ({
    label: name,
    insert: quoteName(name),
    detail: [table, type].filter(Boolean).join(' · '),
    kind: 'column',
  }))

export function suggestSql(
  text: string,
  at: number,
  language: CodeLanguage,
  scope: CodeScope,
): Suggestions | null {
  const before = text.slice(0, at)
  const references = suggestReferences(before, scope)
  if (references !== null) return references
  // Skip the complete strings, names and comments. The cursor is in the unfinished one that remains.
  const [open = ''] =
    /['"].*$|--.*$|\/\*.*$/s.exec(
      before.replaceAll(/'[^']*'|"[^"]*"|--[^\n]*\n|\/\*.*?\*\/|(['"].*$|--.*$|\/\*.*$)/gs, '$1'),
    ) ?? []
  const isQuoted = open.startsWith('"')
  if (open !== '' && !isQuoted) return null
  const word = isQuoted ? open.slice(1) : lastWord(before)
  const typed = isQuoted ? open : word
  const lead = before.slice(0, before.length - typed.length)
  const place = { typed, word, ...(isQuoted && { closing: /^"/ }) }
  const expected = (options: readonly Suggestion[]): Suggestions => ({ ...place, isExpected: true, options })
  if (/^\d/.test(typed) || /\bas\s+$/i.test(lead)) return null
  if (language === 'bound' && /(?<!:):$/.test(lead)) return expected(named('value', scope.values))
  const wired = language === 'query' ? scope.inputs.filter(({ source }) => source !== null) : []
  if (lead.endsWith('.'))
    return expected(sqlColumns(findTable(lastWord(lead.slice(0, -1)), text, wired)?.columns ?? null))
  const tables = wired.map(({ name, source }): Suggestion => ({
    label: name,
    detail: source ?? '',
    kind: 'table',
  }))
  if (language === 'query' && /\b(?:from|join)\s+$/i.test(lead)) return expected(tables)
  const columns =
    language === 'query'
      ? wired.flatMap((input) => sqlColumns(input.columns, wired.length > 1 ? input.name : undefined))
      : sqlColumns(scope.columns)
  if (isQuoted) return expected(columns)
  const keywords = language === 'expression' ? expressionKeywords : queryKeywords
  const functions = { query: duckdbFunctions, expression: expressionFunctions }[language as string] ?? []
  const options = [...columns, ...tables, ...named('keyword', keywords), ...named('function', functions)]
  return { ...place, isExpected: false, options }
}

const stepApi: readonly Suggestion[] = [
  { label: 'value', detail: '(name, value)', kind: 'function' },
  { label: 'values', detail: 'dict', kind: 'value' },
  { label: 'metric', detail: '(name, value, step=None)', kind: 'function' },
  { label: 'figure', detail: '(name, figure)', kind: 'function' },
  { label: 'file', detail: '(path, name=None)', kind: 'function' },
  { label: 'link', detail: '(label, url)', kind: 'function' },
  { label: 'checkpoint', detail: '.save(path), .restore(path)', kind: 'value' },
  ...['metrics', 'curves', 'files', 'links'].map((label): Suggestion => ({
    label,
    detail: 'dict',
    kind: 'value',
  })),
  { label: 'due_at', detail: 'datetime', kind: 'value' },
  { label: 'interval', detail: '(start, end)', kind: 'value' },
  { label: 'connection', detail: '(name)', kind: 'function' },
  { label: 'skip', detail: '(reason="")', kind: 'function' },
  { label: 'not_yet', detail: '(note="", after=None)', kind: 'function' },
]

const entryPoints = [
  'run(inputs, params):',
  'run(inputs, params, ctx):',
  'fit(frame):',
  'transform(frame, state):',
]

export function suggestPython(text: string, at: number, scope: CodeScope): Suggestions | null {
  const line = text.slice(text.lastIndexOf('\n', at - 1) + 1, at)
  const [, lead, quote = '"', inside = ''] = /^((?:[^'"#]|'[^']*'|"[^"]*")*)(?:(['"])(.*))?$/.exec(line) ?? []
  if (lead === undefined) return null
  if (lead !== line) {
    const isParam = /\bparams(?:\[|\.get\()\s*$/.test(lead)
    if (!isParam && !/[[(,=]\s*$/.test(lead)) return null
    const columns = new Map(
      scope.inputs.flatMap((input) => input.columns ?? []).map((each) => [each.name, each]),
    )
    const options = isParam
      ? named('value', scope.values)
      : [...columns.values()].map(({ name, type }): Suggestion => ({
          label: name,
          detail: type ?? '',
          kind: 'column',
        }))
    const escape = (name: string): string => name.replaceAll('\\', '\\\\').replaceAll(quote, `\\${quote}`)
    return {
      typed: inside,
      word: inside,
      isExpected: isParam || /\[\s*$/.test(lead),
      options: options.map((option) => ({ ...option, insert: escape(option.label) })),
    }
  }
  const word = lastWord(line)
  const start = line.slice(0, line.length - word.length)
  const place = { typed: word, word, isExpected: true }
  if (/\bctx\.$/.test(start)) return { ...place, options: stepApi }
  if (/^def\s+$/.test(start)) return { ...place, options: named('function', entryPoints) }
  const describe = ({ name, source }: FormInput): string => [name, source].filter(Boolean).join(' · ')
  if (/\binputs\[$/.test(start))
    return {
      ...place,
      options: scope.inputs.map((input, index) => ({
        label: String(index),
        detail: describe(input),
        kind: 'table',
      })),
    }
  if (start.endsWith('.')) return null
  const values = scope.values.map((name): Suggestion => ({
    label: `params[${JSON.stringify(name)}]`,
    kind: 'value',
  }))
  const ports = scope.inputs.map((input, index): Suggestion => ({
    label: `inputs[${index}]`,
    detail: describe(input),
    kind: 'table',
  }))
  return { ...place, isExpected: false, options: [...values, ...ports] }
}
