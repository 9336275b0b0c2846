import type { OperatorTaskView } from '@celeriac/contracts/http'
import type { JsonObject, JsonValue } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'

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

/** Lists of names are read more easily without their quotes. */
export const valueText = (value: unknown): string =>
  value === undefined
    ? '–'
    : typeof value === 'string'
      ? value
      : Array.isArray(value) && value.length > 0 && value.every((each) => typeof each === 'string')
        ? value.join(', ')
        : JSON.stringify(value)
