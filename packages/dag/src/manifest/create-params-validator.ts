import { isConnectionName, type JsonObject, type JsonValue } from '@celeriac/core'
import type { ErrorObject } from 'ajv/dist/2020.js'
import { addStepViolations, checkCommandFolder } from '../steps/check-step.ts'
import { commandAlgorithm, submitsCode } from '../steps/python-step.ts'
import { notAConnectionName } from '../steps/step-connections.ts'
import type { AlgorithmManifest } from './manifest.ts'
import { type ParamViolation, violationsOf } from './param-violations.ts'

/** Parameters of one algorithm: checks them and fills in defaults. */
export interface ParamsValidator {
  /** The values that a task gets for parameters that are not given. Required and `x-omit-default` ones have none. */
  readonly defaults: JsonObject
  /**
   * Checks the parameters. Without violations `params` is what the operator runs with: defaults filled in, flags of
   * the user interface (`x-ui`) left out. At most one violation per place, the most telling.
   */
  apply(params: JsonObject): { readonly violations: readonly ParamViolation[]; readonly params: JsonObject }
}

/** A parameter schema as ajv compiles it. */
export interface CompiledSchema {
  (params: JsonObject): boolean
  readonly errors?: readonly ErrorObject[] | null | undefined
}

/** This module does not load the compiler, so that the console can use it with the server's compiled schemas. */
export function createParamsValidator(
  manifest: AlgorithmManifest,
  validate: CompiledSchema,
): ParamsValidator {
  const specs = Object.entries(manifest.params.properties)
  const required = new Set(manifest.params.required as readonly string[] | undefined)
  const defaults = Object.fromEntries(
    specs.flatMap(([name, spec]): [string, JsonValue][] =>
      spec.default === undefined || required.has(name) ? [] : [[name, spec.default]],
    ),
  )
  const flags = specs.flatMap(([name, spec]) => (spec['x-ui'] === true ? [name] : []))
  const omitted = specs.flatMap(([name, spec]) => (spec['x-omit-default'] === true ? [name] : []))
  const connections = specs.flatMap(([name, spec]) => (spec['x-connection'] === true ? [name] : []))
  const apply: ParamsValidator['apply'] = (given) => {
    const params: Record<string, JsonValue> = { ...defaults, ...given }
    const isValid = validate(params)
    const found = isValid
      ? connections.flatMap((name) => checkConnectionName(name, params[name]))
      : violationsOf(validate.errors ?? [], given)
    const violations =
      manifest.algo_name === commandAlgorithm
        ? [...found, ...checkCommandFolder(given)]
        : submitsCode(manifest.algo_name, given)
          ? addStepViolations(given, found)
          : found
    if (!isValid || violations.length > 0) return { violations, params: {} }
    for (const flag of flags) delete params[flag]
    // Workers of the previous release refuse a parameter that they do not know.
    for (const name of omitted) {
      // A long default is rounded here, so a given value that equals it may be another number.
      const mayDiffer = name in given && manifest.params.properties[name]?.['x-default-json'] !== undefined
      if (params[name] === defaults[name] && !mayDiffer) delete params[name]
    }
    return { violations: [], params }
  }
  const sent = Object.entries(defaults).filter(([name]) => !omitted.includes(name))
  return { defaults: Object.fromEntries(sent), apply }
}

function checkConnectionName(param: string, value: JsonValue | undefined): ParamViolation[] {
  if (typeof value !== 'string' || isConnectionName(value)) return []
  return [{ kind: 'value', path: [param], message: notAConnectionName }]
}
