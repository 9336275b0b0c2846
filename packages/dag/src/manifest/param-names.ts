/** The names of a parameter. Documents may use any of them; plans, messages and cache keys hold the canonical one. */
import { complementOf, isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import type { AlgorithmCatalog } from './algorithm-catalog.ts'
import type { AlgorithmManifest, ParamSpec } from './manifest.ts'

type WithParams = Pick<AlgorithmManifest, 'params'>

export interface ParamAlias {
  readonly canonical: string
  /** The value is 1 minus the canonical one: `test: 0.2` means `ext1: 0.8`. */
  readonly isComplement: boolean
}

const textAt = (spec: ParamSpec | undefined, key: string): string | undefined => {
  const value = spec?.[key]
  return typeof value === 'string' ? value : undefined
}

/** Every alias that the manifest declares, repeated ones included. */
export const listAliases = ({ params }: WithParams): (readonly [string, ParamAlias])[] =>
  Object.entries(params.properties).flatMap(([canonical, spec]) =>
    [false, true].flatMap((isComplement) => {
      const alias = textAt(spec, isComplement ? 'x-complement-name' : 'x-plain-name')
      return alias === undefined ? [] : [[alias, { canonical, isComplement }] as const]
    }),
  )

const knownAliases = new WeakMap<object, ReadonlyMap<string, ParamAlias>>()

export function aliasesOf(manifest: WithParams): ReadonlyMap<string, ParamAlias> {
  let aliases = knownAliases.get(manifest.params)
  if (aliases === undefined) {
    aliases = new Map(listAliases(manifest))
    knownAliases.set(manifest.params, aliases)
  }
  return aliases
}

export const canonicalParamName = (manifest: WithParams, written: string): string =>
  aliasesOf(manifest).get(written)?.canonical ?? written

export const plainParamName = ({ params }: WithParams, name: string): string =>
  textAt(params.properties[name], 'x-plain-name') ?? name

/** The algorithm whose parameters are the keys of this parameter, as the trainer is for a search space. */
export function nestedAlgorithm(
  manifest: WithParams,
  name: string,
  params: JsonObject,
  algorithms: Pick<AlgorithmCatalog, 'get'>,
): AlgorithmManifest | undefined {
  const source = textAt(manifest.params.properties[name], 'x-params-of')
  if (source === undefined) return undefined
  const algoName = params[source] ?? params[plainParamName(manifest, source)]
  return typeof algoName === 'string' ? algorithms.get(algoName) : undefined
}

/** Parameters under their canonical names, unchecked. With `algorithms`, nested names are resolved too. */
export function canonicalParams(
  manifest: WithParams,
  written: JsonObject,
  algorithms?: Pick<AlgorithmCatalog, 'get'>,
): JsonObject {
  const resolve = ([key, value]: [string, JsonValue]): [string, JsonValue] => {
    const alias = aliasesOf(manifest).get(key)
    const name = alias?.canonical ?? key
    if (alias?.isComplement === true) return [name, complementOf(value)]
    if (algorithms === undefined) return [name, value]
    if (typeof value === 'string' && manifest.params.properties[name]?.['x-algorithm'] === true)
      return [name, algorithms.get(value)?.algo_name ?? value]
    if (!isMapping(value)) return [name, value]
    const nested = nestedAlgorithm(manifest, name, written, algorithms)
    return [name, nested === undefined ? value : canonicalParams(nested, value)]
  }
  return Object.fromEntries(Object.entries(written).map(resolve))
}

/** One canonical parameter as new documents write it. */
function plainParam(manifest: WithParams, name: string, value: JsonValue): [string, JsonValue] {
  const complement = textAt(manifest.params.properties[name], 'x-complement-name')
  return complement !== undefined && typeof value === 'number'
    ? [complement, complementOf(value)]
    : [plainParamName(manifest, name), value]
}

/** Canonical parameters as new documents write them. */
export const plainParams = (
  manifest: WithParams,
  params: JsonObject,
  algorithms: AlgorithmCatalog,
): JsonObject =>
  Object.fromEntries(
    Object.entries(params).map(([name, value]) => {
      const nested = nestedAlgorithm(manifest, name, params, algorithms)
      if (nested !== undefined && isMapping(value))
        return plainParam(manifest, name, plainParams(nested, value, algorithms))
      const isAlgorithm =
        typeof value === 'string' && manifest.params.properties[name]?.['x-algorithm'] === true
      return plainParam(manifest, name, isAlgorithm ? algorithms.plainName(value) : value)
    }),
  )
