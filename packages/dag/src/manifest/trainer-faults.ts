import { isMapping, type JsonObject } from '@celeriac/core'
import type { AlgorithmCatalog } from './algorithm-catalog.ts'
import type { AlgorithmManifest } from './manifest.ts'
import { aliasesOf, nestedAlgorithm } from './param-names.ts'
import { type ParamViolation, unknownParam } from './param-violations.ts'

/** Checks a search or a cross-validation against the trainer that it names. `params` have canonical names. */
export function trainerFaults(
  manifest: AlgorithmManifest,
  params: JsonObject,
  algorithms: Pick<AlgorithmCatalog, 'get'>,
): ParamViolation[] {
  const faults: ParamViolation[] = []
  let trainer: AlgorithmManifest | undefined
  for (const name of Object.keys(manifest.params.properties)) {
    const nested = nestedAlgorithm(manifest, name, params, algorithms)
    trainer ??= nested
    const given = params[name]
    if (nested === undefined || !isMapping(given)) continue
    const known = Object.keys(nested.params.properties)
    const spellings = [...known, ...aliasesOf(nested).keys()]
    for (const key of Object.keys(given))
      if (!spellings.includes(key)) faults.push(unknownParam([name], key, known, spellings))
  }
  const required = trainer?.params['required']
  const lacksLabel = Object.hasOwn(manifest.params.properties, 'y_col') && (params['y_col'] ?? null) === null
  if (lacksLabel && Array.isArray(required) && required.includes('y_col')) {
    const message = 'y_col is required, because this trainer learns from a label column'
    faults.push({ kind: 'missing', path: ['y_col'], message })
  }
  return faults
}
