import type { OperatorTaskView } from '@celeriac/contracts/http'
import { complementOf, type JsonObject, type JsonValue } from '@celeriac/core'
import { canonicalParamName, type AlgorithmManifest } from '@celeriac/dag'

/** What became of a parameter that today's libraries know otherwise. */
export interface Mapping {
  readonly param: string
  readonly action: string
  readonly from: JsonValue
  readonly to: JsonValue
  readonly reason: string
}

export interface Parameter {
  readonly name: string
  readonly value: JsonValue | undefined
  readonly isWritten: boolean
  readonly isDefault: boolean
  readonly mapping: Mapping | null
  /** The text of the document, if references in it were replaced. */
  readonly template?: JsonValue
  /** It holds a reference that has no value in this run. */
  readonly isUnresolved?: boolean
}

/** All parameters that an operator ran with: written ones first, then the defaults of its algorithm. */
export function parametersOf(
  written: JsonObject,
  manifest: AlgorithmManifest | undefined,
  compat: OperatorTaskView['compat'] = [],
): readonly Parameter[] {
  const specs = Object.entries(manifest?.params.properties ?? {})
  const defaults = new Map(specs.map(([name, spec]) => [name, spec['default']]))
  const mappings = new Map(compat.map((each) => [String(each['param']), each as unknown as Mapping]))
  const names = [...new Set([...Object.keys(written), ...mappings.keys(), ...defaults.keys()])]
  return names.map((name) => {
    const isWritten = name in written
    const value = isWritten ? written[name] : defaults.get(name)
    const isDefault =
      !isWritten || (defaults.has(name) && JSON.stringify(value) === JSON.stringify(defaults.get(name)))
    return { name, value, isWritten, isDefault, mapping: mappings.get(name) ?? null }
  })
}

const hasReference = (value: unknown): boolean => JSON.stringify(value ?? null).includes('${{')

const asParameter = (name: string, value: unknown): Parameter => ({
  name,
  value: value as JsonValue,
  isWritten: true,
  isDefault: false,
  mapping: null,
  isUnresolved: hasReference(value),
})

/** Puts the run's values in place of references. The server names parameters canonically, the document as it likes. */
export function withResolved(
  written: readonly Parameter[],
  resolved: OperatorTaskView['resolved'],
  manifest: AlgorithmManifest | undefined,
): readonly Parameter[] {
  if (resolved === undefined) return written
  const unlisted = new Map(Object.entries(resolved.params as JsonObject))
  const listed = (resolved.args === undefined ? written : []).map((parameter): Parameter => {
    const { name, value: template } = parameter
    const canonical = manifest === undefined ? name : canonicalParamName(manifest, name)
    const found = unlisted.get(canonical)
    if (found === undefined || template === undefined || !parameter.isWritten) return parameter
    unlisted.delete(canonical)
    const isComplement = manifest?.params.properties[canonical]?.['x-complement-name'] === name
    const value = isComplement ? complementOf(found) : found
    const isSame = JSON.stringify(value) === JSON.stringify(template)
    return { ...parameter, value, isUnresolved: hasReference(value), ...(!isSame && { template }) }
  })
  return [
    ...(resolved.args ?? []).map((value, index) => asParameter(`args[${index}]`, value)),
    ...[...unlisted].map(([name, value]) => asParameter(name, value)),
    ...listed.filter(({ name }) => !unlisted.has(name)),
  ]
}

/** Lists of names are read more easily without their quotes. */
export const valueText = (value: unknown): string =>
  value === undefined
    ? '–'
    : typeof value === 'string'
      ? value
      : Array.isArray(value) && value.length > 0 && value.every((each) => typeof each === 'string')
        ? value.join(', ')
        : JSON.stringify(value)

/** The values of a run in one line. */
export const valuesText = (values: Readonly<Record<string, unknown>> = {}): string =>
  Object.entries(values)
    .map(([name, value]) => `${name} = ${valueText(value)}`)
    .join(' · ')
