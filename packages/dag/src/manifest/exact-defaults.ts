/** Keeps what `JSON.parse` loses from the defaults of a custom algorithm. See ADR 0039. */
import {
  needsForm,
  parseExact,
  partOf,
  stringifyExact,
  type Exact,
  type JsonObject,
  type JsonValue,
  type ValueForm,
} from '@celeriac/core'
import type { AlgorithmManifest } from './manifest.ts'
import { isMapping } from './param-names.ts'

/** @param texts the JSON of the manifest, then that of the manifest which it extends */
export function withExactDefaults(manifest: AlgorithmManifest, texts: readonly string[]): AlgorithmManifest {
  const files = texts.map(parseExact)
  const specs = Object.entries(manifest.params.properties).map(([name, spec]) => {
    const written = files.map((file) => findDefault(file, name)).find((each) => each !== null)
    return [name, { ...spec, ...(written && annotate(written)) }] as const
  })
  return { ...manifest, params: { ...manifest.params, properties: Object.fromEntries(specs) } }
}

/** The parameters whose defaults have a form. */
export const listDefaultForms = ({ params }: AlgorithmManifest): [string, ValueForm][] =>
  Object.entries(params.properties).flatMap(([name, { 'x-default-json': json }]): [string, ValueForm][] =>
    typeof json === 'string' ? [[name, parseExact(json).form ?? null]] : [],
  )

function findDefault(file: Exact, name: string): Exact | null {
  const path = ['params', 'properties', name, 'default']
  let value: JsonValue | undefined = file.value
  for (const key of path) value = isMapping(value) ? value[key] : undefined
  return value === undefined ? null : { value, form: partOf(file.form, ...path) }
}

function annotate(written: Exact): JsonObject {
  if (typeof written.value === 'object' ? written.form == null : !needsForm(written)) return {}
  const json = stringifyExact(written)
  // The schema would refuse the digits of a long integer, so the worker reads that default from its own manifest.
  const hasLongInteger = json !== stringifyExact(written, 'integer')
  return { 'x-default-json': json, ...(hasLongInteger && { 'x-omit-default': true }) }
}
