/** Checks parameters in whichever spelling they were written, and reports problems in that spelling. */
import type { JsonObject, JsonValue } from '@celeriac/core'
import { show } from '../values/show-value.ts'
import { yaml11Value } from '../values/yaml11-values.ts'
import type { AlgorithmCatalog } from './algorithm-catalog.ts'
import type { ParamsValidator } from './create-params-validator.ts'
import type { AlgorithmManifest } from './manifest.ts'
import {
  aliasesOf,
  canonicalParamName,
  canonicalParams,
  isMapping,
  nestedAlgorithm,
  plainParamName,
} from './param-names.ts'
import { type ParamViolation, unknownParam } from './param-violations.ts'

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
  const applied = validator.apply(asMeant(canonicalParams(manifest, written, algorithms), manifest))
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

function aliasFaults(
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

/** Parameters that were not written are named in the style of the rest of the operator. */
function respeller(
  written: JsonObject,
  { name: algoName, manifest }: WrittenAlgorithm,
): (violation: ParamViolation) => ParamViolation {
  const aliases = aliasesOf(manifest)
  const keys = new Map(Object.keys(written).map((key) => [canonicalParamName(manifest, key), key]))
  const isPlain = algoName !== manifest.algo_name || Object.keys(written).some((key) => aliases.has(key))
  const spell = (name: string): string => keys.get(name) ?? (isPlain ? plainParamName(manifest, name) : name)
  // Messages speak of the canonical value, which a complement is not.
  const inText = (word: string): string =>
    aliases.get(spell(word))?.isComplement === true ? plainParamName(manifest, word) : spell(word)
  return (violation) => {
    const [name, ...below] = violation.path
    if (violation.kind === 'unknown' && below.length === 0) {
      const canonical = Object.keys(manifest.params.properties)
      const complements = [...aliases].flatMap(([alias, { isComplement }]) => (isComplement ? [alias] : []))
      const listed = isPlain ? [...complements, ...canonical.map(inText)] : canonical
      return unknownParam([], String(name), listed, [...listed, ...aliases.keys(), ...canonical])
    }
    return {
      ...violation,
      path: typeof name === 'string' ? [spell(name), ...below] : violation.path,
      // Quoted values match as a whole, and so stay as they are.
      message: violation.message.replaceAll(/"(?:[^"\\]|\\.)*"|\w+/g, inText),
    }
  }
}
