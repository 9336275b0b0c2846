import type { JsonObject } from '@celeriac/core'
import type { AlgorithmCatalog } from '../manifest/algorithm-catalog.ts'
import type { AlgorithmManifest } from '../manifest/manifest.ts'

/**
 * What a trainer takes: numbers on one scale (lines and distances), numbers of any scale (trees), text and gaps as they
 * are, or weights of evidence.
 */
export type TrainerNeed = 'scaled' | 'numbers' | 'anything' | 'bins'

export interface TrainerNeeds {
  readonly takes: TrainerNeed
  /**
   * When a request that names no transforms is prepared. Programs rely on the models that some trainers make of plain
   * numbers, such as centres in the units of the data, so these are prepared only where they would fail otherwise.
   */
  readonly isPrepared: 'always' | 'if_needed' | 'if_asked'
}

/** By the name of the algorithm without its executor. */
const builtIn = new Map<string, TrainerNeeds>([
  ['model_2c_l', { takes: 'scaled', isPrepared: 'if_needed' }],
  ['model_mc_l', { takes: 'scaled', isPrepared: 'if_needed' }],
  ['model_linear', { takes: 'scaled', isPrepared: 'if_needed' }],
  ['kmeans', { takes: 'scaled', isPrepared: 'if_needed' }],
  ['model_gbdt', { takes: 'numbers', isPrepared: 'if_needed' }],
  ['model_forest', { takes: 'numbers', isPrepared: 'if_needed' }],
  ['model_knn', { takes: 'scaled', isPrepared: 'always' }],
  ['model_svm', { takes: 'scaled', isPrepared: 'always' }],
  ['dbscan', { takes: 'scaled', isPrepared: 'always' }],
  ['model_naive_bayes', { takes: 'numbers', isPrepared: 'always' }],
  ['isolation_forest', { takes: 'numbers', isPrepared: 'always' }],
  ['model_hist_gbdt', { takes: 'anything', isPrepared: 'always' }],
  ['model_lightgbm', { takes: 'anything', isPrepared: 'always' }],
  ['model_xgboost', { takes: 'anything', isPrepared: 'always' }],
  ['model_scorecard', { takes: 'bins', isPrepared: 'always' }],
])

/** Somebody's own trainer may well want its text and gaps untouched. */
const own: TrainerNeeds = { takes: 'scaled', isPrepared: 'if_asked' }

export const comparisonAlgorithm = 'algo_local_compare_models'
const validating: ReadonlySet<string> = new Set(['algo_local_param_search', 'algo_local_cross_validate'])

export const canBeCompared = ({ algo_name: name, category, executor, params }: AlgorithmManifest): boolean =>
  category === 'train' &&
  executor === 'local' &&
  'y_col' in params.properties &&
  name !== comparisonAlgorithm &&
  !validating.has(name)

/** A table that meets one of these needs also meets those after it. */
const strictestFirst = ['bins', 'scaled', 'numbers', 'anything'] as const

/**
 * A search needs what the trainer that it tries needs, and a comparison what the strictest of its trainers needs.
 * `algorithms` resolves plain names among the parameters.
 */
export function needsOf(
  {
    trainer: { algo_name: name },
    params,
  }: { readonly trainer: AlgorithmManifest; readonly params: JsonObject },
  algorithms?: Pick<AlgorithmCatalog, 'get'>,
): TrainerNeeds {
  const find = (given: unknown): TrainerNeeds => {
    const full = typeof given === 'string' ? (algorithms?.get(given)?.algo_name ?? given) : ''
    return builtIn.get(full.replace(/^algo_(local|dc)_/, '')) ?? own
  }
  if (name !== comparisonAlgorithm) return find(validating.has(name) ? params['algorithm'] : name)
  const needed = new Set([params['algorithms']].flat().map((each) => find(each).takes))
  return { takes: strictestFirst.find((each) => needed.has(each)) ?? 'scaled', isPrepared: 'always' }
}
