/** Keeps what `JSON.parse` loses from the defaults of a custom algorithm. See ADR 0039. */
import {
  isMapping,
  needsForm,
  parseExact,
  partOf,
  replaceParts,
  stringifyExact,
  type Exact,
  type JsonObject,
  type JsonValue,
  type ValueForm,
} from '@celeriac/core'
import type { AlgorithmManifest } from './manifest.ts'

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
    typeof json === 'string' ? [[name, moveDigitsToForm(parseExact(json))]] : [],
  )

function findDefault(file: Exact, name: string): Exact | null {
  const path = ['params', 'properties', name, 'default']
  let value: JsonValue | undefined = file.value
  for (const key of path) value = isMapping(value) ? value[key] : undefined
  return value === undefined ? null : { value, form: partOf(file.form, ...path) }
}

function annotate(written: Exact): JsonObject {
  if (typeof written.value === 'object' ? written.form == null : !needsForm(written)) return {}
  return { 'x-default-json': stringifyExact(written) }
}

/** The schema and custom executors expect a number, so a long default stays one and its form holds the digits. */
function moveDigitsToForm({ value, form = null }: Exact): ValueForm {
  if (typeof value === 'string' && form === 'integer') return `integer ${value}`
  if (typeof value !== 'object' || value === null) return form
  return replaceParts(
    form,
    Object.entries(value).map(([key, item]) => [
      [key],
      moveDigitsToForm({ value: item, form: partOf(form, key) }),
    ]),
  )
}
