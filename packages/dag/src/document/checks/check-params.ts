import type { JsonObject, JsonValue } from '@celeriac/core'
import type { AlgorithmManifest, ParamSpec } from '../../manifest/manifest.ts'
import type { ViolationKind } from '../../manifest/param-violations.ts'
import type { ParamsValidator } from '../../manifest/create-params-validator.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemCode } from '../problems/problem.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { yaml11Value } from '../../values/yaml11-values.ts'

const codeOf: Readonly<Record<ViolationKind, ProblemCode>> = {
  unknown: 'unknown_parameter',
  missing: 'missing_parameter',
  type: 'wrong_type',
  value: 'invalid_value',
  rejected: 'rejected_value',
}

/** Checks parameters against the manifest. The result is what the operator runs with. */
export function checkParams(
  params: JsonObject,
  { manifest, validator }: { readonly manifest: AlgorithmManifest; readonly validator: ParamsValidator },
  path: DocumentPath,
  problems: ProblemList,
): JsonObject {
  const applied = validator.apply(asMeant(params, manifest.params.properties))
  for (const violation of applied.violations) {
    problems.add({
      code: codeOf[violation.kind],
      message: `${manifest.algo_name}: ${violation.message}`,
      path: [...path, ...violation.path],
      atKey: violation.kind === 'unknown',
      suggestion: violation.suggestion,
    })
  }
  return applied.params
}

/** Parameters whose type says what a spelling of YAML 1.1 means. */
function asMeant(params: JsonObject, specs: Readonly<Record<string, ParamSpec>>): JsonObject {
  const meant = ([name, value]: [string, JsonValue]): [string, JsonValue] => {
    const types = Object.hasOwn(specs, name) ? [specs[name]?.type ?? 'string'].flat() : ['string']
    return [name, yaml11Value(value, types)]
  }
  return Object.fromEntries(Object.entries(params).map(meant))
}
