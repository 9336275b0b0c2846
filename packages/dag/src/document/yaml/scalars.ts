import { floatForm } from '@celeriac/core'
import { CORE_SCHEMA, getScalarValue, SCALAR_STYLE, type ScalarEvent } from 'js-yaml'
import { show } from '../../values/show-value.ts'
import type { ProblemCode } from '../problems/problem.ts'
import type { DocumentPath } from '../problems/document-path.ts'

interface ScalarProblem {
  readonly code: ProblemCode
  readonly message: string
  readonly suggestion?: string
}

export interface ScalarReading {
  readonly value: string | number | boolean | null
  /** Present for a float, and for an integer that a double would round. The value of the latter is its digits. */
  readonly numberForm?: string
  /** Why the value could not be read; the value is then null. */
  readonly problem: ScalarProblem | null
}

const core = 'tag:yaml.org,2002:'
const scalarTags: ReadonlySet<string> = new Set(['str', 'int', 'float', 'bool', 'null'])
const collectionTags: ReadonlySet<string | null> = new Set(['', '!', 'seq', 'map'])
/** PostgreSQL's jsonb takes neither NUL nor half a surrogate pair. */
export const unstorable = /[\0\p{Surrogate}]/u
/** First characters of plain scalars that the core schema may read as null, a boolean or a number. */
const mayBeTyped = /^(?:$|[-+.~0-9nNtTfF])/
const integerText = /^(?:0o[0-7]+|0x[0-9a-fA-F]+|[-+]?[0-9]+)$/

interface TagRange {
  readonly tagStart: number
  readonly tagEnd: number
}

/** Short name of a core tag (`str`); '' for none, '!' for the non-specific tag, null for every other one. */
function coreTagOf(source: string, event: TagRange): string | null {
  if (event.tagStart < 0) return ''
  const raw = source.slice(event.tagStart, event.tagEnd)
  if (raw === '!') return raw
  if (raw.startsWith('!!')) return raw.slice(2)
  return raw.startsWith(`!<${core}`) ? raw.slice(2 + core.length, -1) : null
}

const tagProblem = (source: string, event: TagRange): ScalarProblem => ({
  code: 'unsupported_tag',
  message: `the tag ${source.slice(event.tagStart, event.tagEnd).slice(0, 80)} is not supported; only plain values are`,
})

/** What is wrong with the tag of a collection. */
export const unsupportedTagOf = (source: string, event: TagRange): ScalarProblem | null =>
  collectionTags.has(coreTagOf(source, event)) ? null : tagProblem(source, event)

/** Where a scalar starts in the source: its quote or its first character; null when it is empty. */
export function scalarOffset(source: string, event: ScalarEvent): number | null {
  if (event.valueStart < 0) return event.tagStart >= 0 ? event.tagStart : null
  switch (event.style) {
    case SCALAR_STYLE.SINGLE_QUOTED:
    case SCALAR_STYLE.DOUBLE_QUOTED:
      return event.valueStart - 1
    case SCALAR_STYLE.LITERAL_BLOCK:
    case SCALAR_STYLE.FOLDED_BLOCK: {
      const text = source.slice(event.valueStart, event.valueEnd)
      return event.valueStart + Math.max(0, text.search(/\S/))
    }
    case SCALAR_STYLE.PLAIN:
      return event.valueStart
  }
}

/** The value of a scalar under YAML 1.2's core schema, as far as JSON and the database can hold it. */
export function scalarValue(source: string, event: ScalarEvent): ScalarReading {
  const text = getScalarValue(source, event)
  const tag = coreTagOf(source, event)
  if (tag === '') {
    return event.style === SCALAR_STYLE.PLAIN && mayBeTyped.test(text)
      ? jsonValue(CORE_SCHEMA.resolveImplicitScalarTag(text).value, text)
      : stringValue(text)
  }
  if (tag === 'str' || tag === '!') return stringValue(text)
  if (tag === null || !scalarTags.has(tag)) return { value: null, problem: tagProblem(source, event) }
  const resolved = CORE_SCHEMA.lookupScalarTag(core + tag)?.resolve(text, true, core + tag)
  if (typeof resolved === 'symbol' || resolved === undefined) {
    const message = `${show(text)} cannot be read as !!${tag}`
    return { value: null, problem: { code: 'wrong_type', message } }
  }
  return typeof resolved === 'number'
    ? numberValue(resolved, text, tag === 'float')
    : jsonValue(resolved, text)
}

function jsonValue(value: unknown, text: string): ScalarReading {
  if (typeof value === 'number') return numberValue(value, text)
  // js-yaml takes an integer beyond the largest double for text.
  if (typeof value === 'string' && /^-?[1-9]\d+$/.test(text))
    return { value, numberForm: 'integer', problem: null }
  if (typeof value === 'string') return stringValue(value)
  return { value: typeof value === 'boolean' ? value : null, problem: null }
}

function numberValue(value: number, text: string, isFloat = !integerText.test(text)): ScalarReading {
  if (!Number.isFinite(value)) {
    const message = `${text} is not a number that JSON can represent; write null or omit the key`
    return { value: null, problem: { code: 'unsupported_number', message } }
  }
  // Adding 0 removes a negative zero, which JSON does not have.
  if (isFloat) return { value: value + 0, numberForm: floatForm(value), problem: null }
  if (isExact(value, text)) return { value: value + 0, problem: null }
  const digits = `${value < 0 ? '-' : ''}${BigInt(text.replace(/^[-+]/, ''))}`
  return { value: digits, numberForm: 'integer', problem: null }
}

const operatorValues =
  /^(args|kwargs|for_each|params\.(params|schema|parameters)|(run|wait)\.parameters|http\.body)\./

/** A long integer is accepted only in values that are handed on with their form. */
export function checkLongInteger(digits: string, path: DocumentPath): ScalarProblem | null {
  const isHandedOn =
    path[1] === 'operator_details'
      ? operatorValues.test(`${path.slice(3).join('.')}.`)
      : /^(dag\.)?(schedule\.)?parameters\./.test(path.join('.'))
  if (isHandedOn) return null
  const message = `${digits.slice(0, 80)} is too large to be represented exactly; use a smaller number, or write it in quotes if this field takes text`
  return { code: 'unsupported_number', message, suggestion: JSON.stringify(digits.slice(0, 200)) }
}

/** An integer beyond 2^53 is fine as long as it is printed as it was written. */
const isExact = (value: number, text: string): boolean =>
  Number.isSafeInteger(value) || String(value) === text.replace(/^\+/, '').replace(/^(-?)0+(?=\d)/, '$1')

function stringValue(text: string): ScalarReading {
  if (!unstorable.test(text)) return { value: text, problem: null }
  const message = 'the text contains a NUL or an unpaired surrogate; remove the character'
  return { value: null, problem: { code: 'invalid_character', message } }
}
