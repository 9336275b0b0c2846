import { textOf, type Training } from './training.ts'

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

/** A parameter search needs what the trainer that it tries needs. */
export function needsOf({ trainer, params }: Pick<Training, 'trainer' | 'params'>): TrainerNeeds {
  const tried = trainer.algo_name === 'algo_local_param_search' ? textOf(params['algorithm']) : null
  return builtIn.get((tried ?? trainer.algo_name).replace(/^algo_(local|dc)_/, '')) ?? own
}
