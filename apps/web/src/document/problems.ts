import {
  type AlgorithmManifest,
  checkDagDocument,
  type CompiledSchema,
  createAlgorithmCatalog,
  createParamsValidator,
  type ParamsValidator,
  type Problem,
} from '@celeriac/dag'

/** By algorithm name. The server compiles them, which the policy of the page forbids here. */
export type CompiledSchemas = ReadonlyMap<string, CompiledSchema>

/** Reports nothing, and lets no unchecked parameter reach the later checks. */
const unchecked: CompiledSchema = () => false

/** Says of a text all that the server would say, by its own rules. Parameters without a schema are left to the server. */
export function checkText(
  text: string,
  manifests: readonly AlgorithmManifest[],
  schemas: CompiledSchemas,
): readonly Problem[] {
  const algorithms = createAlgorithmCatalog(manifests)
  const validators = new Map<string, ParamsValidator>()
  const validatorOf = (manifest: AlgorithmManifest): ParamsValidator => {
    const name = manifest.algo_name
    const known = validators.get(name) ?? createParamsValidator(manifest, schemas.get(name) ?? unchecked)
    validators.set(name, known)
    return known
  }
  const result = checkDagDocument(text, { algorithms, validatorOf })
  return result.ok ? result.warnings : result.problems
}
