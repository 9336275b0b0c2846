import {
  type AlgorithmManifest,
  checkDagDocument,
  createAlgorithmCatalog,
  type ParamsValidator,
  type Problem,
} from '@celeriac/dag'
import { paramsValidatorOf } from './params-validator.ts'

/**
 * Says of a text all that the server would say, by its own rules. Parameters are checked without compiling code, which the
 * policy of the page forbids.
 */
export function createChecker(manifests: readonly AlgorithmManifest[]): (text: string) => readonly Problem[] {
  const algorithms = createAlgorithmCatalog(manifests)
  const validators = new Map<string, ParamsValidator>()
  const validatorOf = (manifest: AlgorithmManifest): ParamsValidator => {
    const known = validators.get(manifest.algo_name) ?? paramsValidatorOf(manifest)
    validators.set(manifest.algo_name, known)
    return known
  }
  return (text) => {
    const result = checkDagDocument(text, { algorithms, validatorOf })
    return result.ok ? result.warnings : result.problems
  }
}
