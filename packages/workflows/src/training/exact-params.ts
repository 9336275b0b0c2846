import {
  decodeExact,
  encodeExact,
  needsForm,
  type JsonObject,
  type JsonValue,
  type ValueForm,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { isDeepStrictEqual } from 'node:util'
import { isBuiltinAlgorithm } from '../dags/builtin-algorithms.ts'
import { canonicalRequest, type GivenTrainBody } from './canonical-request.ts'
import type { Training } from './training.ts'

/** A request with the form that its JSON text had. */
export type ExactTrainBody = GivenTrainBody & { readonly form?: ValueForm | undefined }

/** The checks work on plain JSON. This puts the request's floats and key order back before the document is written. */
export function withExactParams(
  training: Training,
  { form, ...given }: ExactTrainBody,
  algorithms: AlgorithmCatalog,
): Training {
  const { body } = canonicalRequest(
    decodeExact({ value: given as JsonObject, form }) as GivenTrainBody,
    algorithms,
  )
  const restore = (algorithm: string, params: JsonObject, step: unknown): JsonObject => {
    const written = (step as { readonly params?: JsonObject } | undefined)?.params ?? {}
    const matters = ([name, decoded]: [string, JsonValue]): boolean => {
      const exact = encodeExact(decoded)
      // Where 1.0 means the same as 1, both spellings give the same document, and so the same version.
      const hasOneMeaning =
        isBuiltinAlgorithm(algorithm) &&
        typeof exact.value === 'number' &&
        algorithms.get(algorithm)?.params.properties[name]?.['anyOf'] === undefined
      return needsForm(exact) && !hasOneMeaning && isDeepStrictEqual(exact.value, params[name])
    }
    return { ...params, ...Object.fromEntries(Object.entries(written).filter(matters)) }
  }
  const { trainer, params, transforms, evaluation } = training
  const steps = Array.isArray(body.transforms) ? body.transforms : []
  return {
    ...training,
    params: restore(trainer.algo_name, params, body),
    transforms: transforms.map((step, index) => ({
      ...step,
      params: restore(step.algorithm, step.params, steps[index]),
    })),
    evaluation: evaluation && {
      ...evaluation,
      params: restore(evaluation.evaluator, evaluation.params, body.evaluate),
    },
  }
}
