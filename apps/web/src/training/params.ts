/** Parameters of an algorithm as fields of a form, made from its manifest. */
import { findRoundedNumber, stringifyDecoded } from '@celeriac/core'
import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'
import { readJson, Unreadable } from '../forms/read-typed.ts'
import { enumOf } from '../forms/value-shape.ts'

/** What was typed, by parameter; what is not there has its default. */
export type ParamTexts = Readonly<Record<string, string>>

export interface Param {
  readonly name: string
  readonly schema: ParamSpec
  /** As {@link textOfValue} writes it. */
  readonly usual: string
  /** Texts of the values that are allowed, where there is a list of them. */
  readonly choices: readonly string[] | null
}

/** Columns and target have fields of their own. */
const schemasOf = ({ params }: AlgorithmManifest): readonly (readonly [string, ParamSpec])[] =>
  Object.entries(params.properties).filter(([, schema]) => schema['x-columns'] !== true)

/** Text as it is, everything else as JSON; nothing for null. */
const textOfValue = (value: unknown): string => {
  if (value === null || value === undefined) return ''
  return typeof value === 'string' ? value : JSON.stringify(value)
}

export const paramsOf = (manifest: AlgorithmManifest): readonly Param[] =>
  schemasOf(manifest).map(([name, schema]) => ({
    name,
    schema,
    usual: textOfValue(usualOf(name, schema)),
    choices: choicesOf(schema),
  }))

function choicesOf(schema: ParamSpec): readonly string[] | null {
  const allowed = enumOf(schema)
  if (allowed.length > 0) return allowed.map(textOfValue)
  return schema['type'] === 'boolean' ? ['true', 'false'] : null
}

/** The data say whether labels or numbers are to be learnt. */
const usualOf = (name: string, schema: ParamSpec): unknown =>
  name === 'task' && enumOf(schema).includes('auto') ? 'auto' : schema['default']

/** Values that differ from the manifest's defaults. Texts that fit no type go as they are: the server names the fault. */
export function paramValues(manifest: AlgorithmManifest, texts: ParamTexts): Record<string, unknown> {
  const values = schemasOf(manifest)
    .map(([name, schema]) => {
      const text = texts[name] ?? textOfValue(usualOf(name, schema))
      return [name, valueOf(text.trim(), schema), schema['default'] ?? null] as const
    })
    .filter(([, value, usual]) => stringifyDecoded(value) !== JSON.stringify(usual))
  return Object.fromEntries(values.map(([name, value]) => [name, value]))
}

function valueOf(text: string, schema: ParamSpec): unknown {
  const allowed = enumOf(schema)
  if (allowed.length > 0) return allowed.find((value) => textOfValue(value) === text) ?? (text || null)
  if (text === '') return null
  const types = [schema['type'] ?? []].flat()
  if (types.length === 1 && types[0] === 'string') return text
  const value = readJson(text)
  if (value instanceof Unreadable && value.reason === 'json') return text
  // The parameters of a trainer take no long integers.
  const rounded = findRoundedNumber(text)
  if (rounded === undefined) return value
  const takesText = types.length === 0 || types.includes('string') || types.includes('object')
  return new Unreadable(takesText ? 'needsQuotes' : 'tooLarge', rounded)
}

/** The parameters with a number that would lose digits. The form must not be sent while there are any. */
export function findRoundedParams(
  manifest: AlgorithmManifest,
  texts: ParamTexts,
): ReadonlyMap<string, Unreadable> {
  const values = Object.entries(paramValues(manifest, texts))
  return new Map(values.filter((entry): entry is [string, Unreadable] => entry[1] instanceof Unreadable))
}
