import { messageOf } from '@celeriac/core'
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js'
import standalone from 'ajv/dist/standalone/index.js'
import { createParamsValidator, type ParamsValidator } from './create-params-validator.ts'
import type { AlgorithmManifest } from './manifest.ts'

// A manifest comes with the Python code that it describes, so compiling its schema adds no trust. Strict mode would
// refuse the `x-` annotations; unknown keywords are refused by Python's checker and its tests. Optimizing the compiled
// code takes longer than all its runs.
const ajv = new Ajv2020({
  allErrors: true,
  verbose: true,
  strict: false,
  ownProperties: true,
  formats: { 'dataset-id': true },
  code: { optimize: false, source: true },
})

type Compiled =
  | { readonly validate: ValidateFunction; readonly validator: ParamsValidator }
  | { readonly fault: string }
const compiled = new WeakMap<AlgorithmManifest, Compiled>()

function compile(manifest: AlgorithmManifest): Compiled {
  let validate: ValidateFunction
  try {
    validate = ajv.compile(manifest.params)
  } catch (error) {
    return { fault: messageOf(error) }
  }
  return { validate, validator: createParamsValidator(manifest, validate) }
}

function compiledOf(manifest: AlgorithmManifest): Compiled {
  let known = compiled.get(manifest)
  if (known === undefined) {
    known = compile(manifest)
    compiled.set(manifest, known)
  }
  return known
}

/** Why the parameter schema cannot be used; null when it can. */
export function schemaFaultOf(manifest: AlgorithmManifest): string | null {
  const known = compiledOf(manifest)
  return 'fault' in known ? known.fault : null
}

/** Compiled once per manifest object. Throws TypeError for a schema that `checkManifest` would have refused. */
export function paramsValidatorOf(manifest: AlgorithmManifest): ParamsValidator {
  const known = compiledOf(manifest)
  if ('fault' in known) throw new TypeError(`${manifest.algo_name}: ${known.fault}`)
  return known.validator
}

/** Node.js imports a CommonJS module as its `exports` object, and bundlers as its default export. */
const unwrap = <T extends object>(module: T | { readonly default: T }): T =>
  'default' in module ? module.default : module

/**
 * Writes the compiled schemas as a JavaScript module, one piece per manifest. Its default export maps algorithm names to
 * `CompiledSchema`s. The console imports it, because its content security policy forbids compiling them in the page.
 */
export function* writeSchemaModule(manifests: readonly AlgorithmManifest[]): Generator<string> {
  // ajv's code is CommonJS and requires two helpers. Their source cannot be copied, as it may use its module's variables.
  yield `const isContainer = (value) => typeof value === 'object' && value !== null
const equal = (a, b) =>
  isContainer(a) && isContainer(b)
    ? Array.isArray(a) === Array.isArray(b) &&
      Object.keys(a).length === Object.keys(b).length &&
      Object.keys(a).every((key) => Object.hasOwn(b, key) && equal(a[key], b[key]))
    : a === b || Object.is(a, b)
const helpers = {
  'ajv/dist/runtime/equal': equal,
  'ajv/dist/runtime/ucs2length': (text) => [...text].length,
}
const require = (name) => ({ default: helpers[name] })
const schemas = new Map()
export default schemas
`
  for (const manifest of manifests) {
    const known = compiledOf(manifest)
    if ('fault' in known) continue
    const code = unwrap<(ajv: Ajv2020, validate: ValidateFunction) => string>(standalone)(ajv, known.validate)
    yield `schemas.set(${JSON.stringify(manifest.algo_name)}, ((module) => {${code}\nreturn module.exports})({}))\n`
  }
}
