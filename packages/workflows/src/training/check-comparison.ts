import { isMapping, type JsonObject } from '@celeriac/core'
import { canBeCompared, suggestAlgorithm, type AlgorithmCatalog } from '@celeriac/dag'
import { checkParams, type Report } from './training-problems.ts'
import { namesIn } from './training.ts'

/** Checks the trainers that `compare_models` is to rank, and the parameters of each. */
export function checkComparison(params: JsonObject, algorithms: AlgorithmCatalog, report: Report): void {
  const trainers = algorithms.all().filter(canBeCompared)
  const seen = new Set<string>()
  for (const [index, name] of namesIn(params['algorithms']).entries()) {
    const [manifest, path] = [algorithms.get(name), `algorithm.${index}`]
    if (manifest === undefined) {
      const near = suggestAlgorithm(name, algorithms, trainers)
      const hint = near === undefined ? '' : `; did you mean ${near}?`
      report('unknown_algorithm', path, `there is no algorithm ${JSON.stringify(name)}${hint}`, near)
    } else if (!canBeCompared(manifest))
      report('not_a_trainer', path, `${name} cannot be compared; choose local trainers that predict a target`)
    else if (seen.has(manifest.algo_name)) report('contradiction', path, `${name} is listed twice`)
    else seen.add(manifest.algo_name)
  }
  const byTrainer = params['params']
  for (const [name, own] of Object.entries(isMapping(byTrainer) ? byTrainer : {})) {
    const [manifest, path] = [algorithms.get(name), `params.params.${name}`]
    if (manifest === undefined || (seen.size > 0 && !seen.has(manifest.algo_name)))
      report('unknown_parameter', path, `${name} is not among the compared algorithms`)
    else if (isMapping(own)) checkParams(manifest, own, (param) => `${path}.${param}`, report)
  }
}
