/** Checks parameters in whichever spelling they were written, and reports problems in that spelling. */
import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import { show } from '../values/show-value.ts'
import { yaml11Value } from '../values/yaml11-values.ts'
import type { AlgorithmCatalog } from './algorithm-catalog.ts'
import type { ParamsValidator } from './create-params-validator.ts'
import type { AlgorithmManifest, ParamSpec } from './manifest.ts'
import {
  aliasesOf,
  canonicalParamName,
  canonicalParams,
  nestedAlgorithm,
  plainParamName,
} from './param-names.ts'
import { type ParamViolation, unknownParam } from './param-violations.ts'
import { trainerFaults } from './trainer-faults.ts'

export interface WrittenAlgorithm {
  /** The algorithm's name as it was written. */
  readonly name: string
  readonly manifest: AlgorithmManifest
  readonly validator: ParamsValidator
  readonly algorithms: Pick<AlgorithmCatalog, 'get'>
}

/** As `validator.apply`. The resulting `params` have canonical names. */
export function applyWrittenParams(
  written: JsonObject,
  algorithm: WrittenAlgorithm,
): ReturnType<ParamsValidator['apply']> {
  const { manifest, validator, algorithms } = algorithm
  const meant = asMeant(canonicalParams(manifest, written, algorithms), manifest)
  const own = validator.apply(meant)
  const applied = { ...own, violations: [...own.violations, ...trainerFaults(manifest, meant, algorithms)] }
  const faults = aliasFaults(manifest, written, algorithms)
  if (faults.length === 0 && applied.violations.length === 0) return applied
  const reported = new Set(faults.map(({ path }) => canonicalParamName(manifest, String(path[0]))))
  const others = applied.violations.filter(({ path }) => !reported.has(String(path[0])))
  return { violations: [...faults, ...others.map(respeller(written, algorithm))], params: {} }
}

/** Parameters whose type says what a spelling of YAML 1.1 means. */
function asMeant(params: JsonObject, { params: { properties: specs } }: AlgorithmManifest): JsonObject {
  const meant: Record<string, JsonValue> = { ...params }
  for (const [name, value] of Object.entries(params)) {
    const type = typeof value === 'string' && Object.hasOwn(specs, name) ? specs[name]?.type : undefined
    if (type !== undefined) meant[name] = yaml11Value(value, typeof type === 'string' ? [type] : type)
  }
  return meant
}

/** Parameters that are given under two names, and complements that are no shares. */
export function aliasFaults(
  manifest: AlgorithmManifest,
  written: JsonObject,
  algorithms: WrittenAlgorithm['algorithms'] | null,
): ParamViolation[] {
  const faults: ParamViolation[] = []
  const seen = new Map<string, string>()
  for (const [key, value] of Object.entries(written)) {
    const alias = aliasesOf(manifest).get(key)
    const name = alias?.canonical ?? key
    const earlier = seen.get(name)
    seen.set(name, key)
    if (earlier !== undefined) {
      const message = `${earlier} and ${key} set the same parameter; remove one of them`
      faults.push({ kind: 'value', path: [key], message })
    } else if (alias?.isComplement === true && !mayBeShare(value)) {
      const message = `${key} must be a number between 0 and 1, such as 0.2; got ${show(value)}`
      faults.push({ kind: 'value', path: [key], message })
    } else if (algorithms !== null && isMapping(value)) {
      const nested = nestedAlgorithm(manifest, name, written, algorithms)
      for (const fault of nested === undefined ? [] : aliasFaults(nested, value, null))
        faults.push({ ...fault, path: [key, ...fault.path] })
    }
  }
  return faults
}

const mayBeShare = (value: JsonValue): boolean =>
  typeof value === 'number'
    ? value > 0 && value < 1
    : value === null || (typeof value === 'string' && value.includes('${{'))

/** Renames the words of a message. Quoted values match as a whole, and so stay as they are. */
export const renameWords = (text: string, rename: (word: string) => string): string =>
  text.replaceAll(/"(?:[^"\\]|\\.)*"|\w+/g, rename)

interface Spelling {
  readonly isPlain: boolean
  /** The key that this parameter has, or would get, in the operator. */
  readonly keyOf: (name: string) => string
  /** Texts speak of the canonical value, so they cannot use the name of its complement. */
  readonly wordOf: (name: string) => string
}

/** Parameters that were not written follow the style of the rest of the operator. */
function readSpelling(manifest: AlgorithmManifest, algoName: string, written: JsonObject): Spelling {
  const aliases = aliasesOf(manifest)
  const keys = new Map(Object.keys(written).map((key) => [canonicalParamName(manifest, key), key]))
  const isPlain = algoName !== manifest.algo_name || Object.keys(written).some((key) => aliases.has(key))
  const keyOf = (name: string): string => keys.get(name) ?? (isPlain ? plainParamName(manifest, name) : name)
  const wordOf = (name: string): string =>
    aliases.get(keyOf(name))?.isComplement === true ? plainParamName(manifest, name) : keyOf(name)
  return { isPlain, keyOf, wordOf }
}

/**
 * The manifest with its parameters under the names that suit an operator, for forms, completion and listings. The result is
 * for display: its rules between parameters still use canonical names.
 */
export function spellManifest(
  manifest: AlgorithmManifest,
  algoName: string,
  written: JsonObject = {},
): AlgorithmManifest {
  const { isPlain, wordOf } = readSpelling(manifest, algoName, written)
  if (!isPlain) return manifest
  const { properties, required } = manifest.params
  const specs = Object.entries(properties).flatMap(([name, spec]) => {
    const complement = spec['x-complement-name']
    const keys =
      typeof complement === 'string' && wordOf(name) !== name ? [complement, wordOf(name)] : [wordOf(name)]
    const overrides = spec['x-alias-specs'] as Readonly<Record<string, JsonObject>> | undefined
    const description = renameWords(spec.description, wordOf)
    return keys.map((key): [string, ParamSpec] => [key, { ...spec, description, ...overrides?.[key] }])
  })
  const params = {
    ...manifest.params,
    properties: Object.fromEntries(specs),
    ...(Array.isArray(required) && { required: required.map((name) => wordOf(String(name))) }),
  }
  return { ...manifest, params }
}

function respeller(
  written: JsonObject,
  { name: algoName, manifest }: WrittenAlgorithm,
): (violation: ParamViolation) => ParamViolation {
  const { keyOf, wordOf } = readSpelling(manifest, algoName, written)
  return (violation) => {
    const [name, ...below] = violation.path
    if (violation.kind === 'unknown' && below.length === 0) {
      const listed = Object.keys(spellManifest(manifest, algoName, written).params.properties)
      const others = [...aliasesOf(manifest).keys(), ...Object.keys(manifest.params.properties)]
      return unknownParam([], String(name), listed, [...listed, ...others])
    }
    return {
      ...violation,
      path: typeof name === 'string' ? [keyOf(name), ...below] : violation.path,
      message: renameWords(violation.message, wordOf),
    }
  }
}
