/** A training request may use plain names wherever a document may. The checks work with canonical ones. */
import type { ProblemView, TrainBody } from '@celeriac/contracts'
import type { JsonObject } from '@celeriac/core'
import {
  type AlgorithmCatalog,
  aliasFaults,
  canonicalParamName,
  canonicalParams,
  renameWords,
} from '@celeriac/dag'
import { problemOf } from './training-problems.ts'

export interface CanonicalRequest {
  readonly body: TrainBody
  /** Parameters that were given under two names. */
  readonly problems: readonly ProblemView[]
  /** Puts a problem of the canonical request into the words of the original one. */
  readonly respell: (problem: ProblemView) => ProblemView
}

export type GivenTrainBody = Omit<TrainBody, 'algorithm'> & { readonly algorithm: string | readonly string[] }

/** A list of algorithms is short for `compare_models`. */
const expandList = ({ algorithm, ...body }: GivenTrainBody, catalog: AlgorithmCatalog): TrainBody =>
  typeof algorithm === 'string'
    ? { ...body, algorithm }
    : {
        ...body,
        algorithm: 'compare_models',
        params: { ...body.params, algorithms: algorithm.map((name) => catalog.plainName(name)) },
      }

export function canonicalRequest(request: GivenTrainBody, algorithms: AlgorithmCatalog): CanonicalRequest {
  const given = expandList(request, algorithms)
  const problems: ProblemView[] = []
  const words = new Map<string, string>()
  const paths = new Map<string, string>()
  const resolve = (algorithm: string, params: TrainBody['params'], place: string): TrainBody['params'] => {
    const manifest = algorithms.get(algorithm)
    if (manifest === undefined) return params
    words.set(manifest.algo_name, algorithm)
    for (const { path, message } of aliasFaults(manifest, params as JsonObject, algorithms))
      problems.push(
        problemOf('error', {
          code: 'contradiction',
          path: [place, ...path].join('.'),
          message,
          suggestion: null,
        }),
      )
    for (const key of Object.keys(params)) {
      const name = canonicalParamName(manifest, key)
      words.set(name, key)
      paths.set(`${place}.${name}`, `${place}.${key}`)
    }
    return canonicalParams(manifest, params as JsonObject, algorithms) as TrainBody['params']
  }
  const { algorithm, params, transforms, evaluate } = given
  const isSupervised = algorithms.get(algorithm)?.params.properties['y_col'] !== undefined
  const evaluator = isSupervised ? 'algo_local_model_eval' : 'algo_local_cluster_eval'
  const body: TrainBody = {
    ...given,
    params: resolve(algorithm, params, 'params'),
    ...(Array.isArray(transforms) && {
      transforms: transforms.map((step, index) =>
        typeof step === 'string'
          ? step
          : {
              ...step,
              params: resolve(`algo_local_${step.type}`, step.params, `transforms.${index}.params`),
            },
      ),
    }),
    ...(typeof evaluate === 'object' && {
      evaluate: { ...evaluate, params: resolve(evaluator, evaluate.params, 'evaluate.params') },
    }),
  }
  const respell = (problem: ProblemView): ProblemView => ({
    ...problem,
    path: problem.path.replace(/^.*?\bparams\.\w+/, (start) => paths.get(start) ?? start),
    message: renameWords(problem.message, (word) => words.get(word) ?? word),
  })
  return { body, problems, respell }
}
