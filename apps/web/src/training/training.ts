/** What a person chooses to train, and the request that it becomes. Whoever chooses nothing gets a sensible model. */
import { findIndexColumns, type DatasetView, type TrainBody } from '@celeriac/contracts/http'
import { canBeCompared, type AlgorithmManifest } from '@celeriac/dag'
import { paramValues, type ParamTexts } from './params.ts'

export type Column = DatasetView['columns'][number]
/** In the order in which they are applied. */
export const preparations = [
  'date_parts',
  'fill_missing',
  'tfidf',
  'one_hot',
  'label_encode',
  'binning',
  'standardize',
] as const
export type Preparation = (typeof preparations)[number]

export interface TrainingChoice {
  readonly algorithm: string
  /** Further algorithms to rank against `algorithm`. */
  readonly rivals?: readonly string[]
  readonly target: string | null
  /** The outcome that matters, if the target has two. */
  readonly positive?: string | undefined
  /** The columns that the data set's first rows show to be ids. They are features only if picked by hand. */
  readonly ids?: readonly string[]
  /** Null: those that {@link usualFeatures} finds. */
  readonly features: readonly string[] | null
  /** `auto`: the server chooses by the types of the columns. Else only what was changed by hand. */
  readonly prepare: 'auto' | Readonly<Partial<Record<Preparation, boolean>>>
  /** Percent of the rows that are held out, as it was typed. */
  readonly test: string
  /** Holds out whole groups, the latest rows, or the multiples of `modulus`, by this column. Absent or null: rows are drawn at random. */
  readonly holdOut?: { readonly by: 'group_col' | 'time_col' | 'remainder'; readonly column: string } | null
  /** As it was typed. Default: 5. */
  readonly modulus?: string
  /** Absent: evaluate if rows are held out. */
  readonly evaluate?: boolean | undefined
  /** The alias of a version that does not serve at once, and the name of the DAG. Absent or empty: the defaults. */
  readonly alias?: string
  readonly dagName?: string
  /** Name to ask it by; empty: none. Null: that of the data set, so that whoever just presses Train has a model to ask. */
  readonly model: string | null
  readonly serves: boolean
  /** The decision threshold, as it was typed. Absent or empty: none. */
  readonly threshold?: string
  readonly params: ParamTexts
  /** The parameters that were typed for other algorithms, by algorithm. */
  readonly otherParams?: Readonly<Record<string, ParamTexts>>
}

export const chooseAlgorithm = (choice: TrainingChoice, algorithm: string): Partial<TrainingChoice> => ({
  algorithm,
  params: algorithm === choice.algorithm ? choice.params : (choice.otherParams?.[algorithm] ?? {}),
  otherParams: { ...choice.otherParams, [choice.algorithm]: choice.params },
})

export const isSupervised = ({ params }: AlgorithmManifest): boolean => 'y_col' in params.properties

/** By its name: such a column says which row it is, not what it is like. */
export const isRowNumber = (name: string): boolean => /^(id|index)$/i.test(name)

/** Numbers of rows say nothing about the rows, and models take neither dates nor, as clusters, text. */
export function usualFeatures(
  columns: readonly Column[],
  target: string | null,
  supervised: boolean,
): readonly string[] {
  const indexes = findIndexColumns(columns)
  return columns
    .filter(({ name }) => !indexes.includes(name))
    .filter(({ name, type }) => {
      const isUsable = supervised ? true : type !== 'string' && type !== 'boolean'
      return name !== target && type !== 'date' && type !== 'datetime' && !isRowNumber(name) && isUsable
    })
    .map(({ name }) => name)
}

/** Missing values are filled and texts numbered where there are any; scales matter to lines and distances. */
export function usualPreparations(
  columns: readonly Column[],
  features: readonly string[],
  algorithm: string,
): Readonly<Partial<Record<Preparation, boolean>>> {
  const used = columns.filter(({ name }) => features.includes(name))
  return {
    fill_missing: used.some(({ nulls }) => nulls !== 0),
    label_encode: used.some(({ type }) => type === 'string' || type === 'boolean'),
    standardize: /_(2c_l|mc_l|linear|kmeans|knn|svm|dbscan)$/.test(algorithm),
  }
}

/** The group column is never a feature, and the time column only if it was picked by hand. */
export function chosenFeatures(
  { features, target, holdOut, ids = [] }: TrainingChoice,
  columns: readonly Column[],
  supervised: boolean,
): readonly string[] {
  const label = supervised ? target : null
  const present = new Set(columns.map(({ name }) => name))
  const apart = [holdOut?.column, ...ids]
  const picked = features?.filter((name) => present.has(name)) ?? []
  // A selection that shares no column with the data set was made for another kind of table.
  if (features === null || (features.length > 0 && picked.length === 0))
    return usualFeatures(columns, label, supervised).filter((name) => !apart.includes(name))
  return picked.filter((name) => name !== label && !(holdOut?.by === 'group_col' && name === holdOut.column))
}

/** Linear regression is the only trainer that cannot predict a label. */
export function canRival(
  algorithm: string,
  { target, positive, params }: TrainingChoice,
  columns: readonly Column[],
): boolean {
  const type = columns.find(({ name }) => name === target)?.type
  const isLabel =
    type === 'string' || type === 'boolean' || (positive !== undefined && params['task'] !== 'regression')
  return !isLabel || algorithm !== 'algo_local_model_linear'
}

export const listRivals = (
  { algorithm, rivals = [] }: TrainingChoice,
  manifest: AlgorithmManifest,
): readonly string[] => (canBeCompared(manifest) ? rivals.filter((name) => name !== algorithm) : [])

/** In a comparison, the task and the positive label apply to all algorithms, and other parameters only to the first. */
function describeTrainer(choice: TrainingChoice, manifest: AlgorithmManifest, columns: readonly Column[]) {
  const { algorithm, positive } = choice
  const typed = paramValues(manifest, choice.params)
  const hasOutcome =
    positive !== undefined && 'pre_value' in manifest.params.properties && typed['task'] !== 'regression'
  const params: typeof typed = { ...typed, ...(hasOutcome && { pre_value: positive }) }
  const rivals = listRivals(choice, manifest).filter((name) => canRival(name, choice, columns))
  if (rivals.length === 0) return { algorithm, params }
  const isShared = ([name]: [string, unknown]): boolean =>
    ['task', 'pre_value', 'rare_positive'].includes(name)
  const own = Object.entries(params).filter((entry) => !isShared(entry))
  return {
    algorithm: [algorithm, ...rivals],
    params: {
      ...Object.fromEntries(Object.entries(params).filter(isShared)),
      ...(own.length > 0 && { params: { [algorithm]: Object.fromEntries(own) } }),
    },
  }
}

export function trainBody(
  choice: TrainingChoice,
  dataset: DatasetView,
  manifest: AlgorithmManifest,
): Partial<Omit<TrainBody, 'algorithm'>> & { readonly algorithm: string | readonly string[] } {
  const supervised = isSupervised(manifest)
  const target = supervised ? choice.target : null
  const features = chosenFeatures(choice, dataset.columns, supervised)
  const { prepare, holdOut = null } = choice
  const usual = usualPreparations(dataset.columns, features, choice.algorithm)
  const type = dataset.columns.find(({ name }) => name === target)?.type
  const isLabel = (type === 'string' || type === 'boolean') && holdOut?.by !== 'time_col'
  const test = Number(choice.test) / 100
  const model = (choice.model ?? dataset.name).trim()
  const threshold = supervised ? (choice.threshold ?? '').trim() : ''
  const alias = choice.serves ? 'champion' : (choice.alias ?? '').trim()
  const name = (choice.dagName ?? '').trim()
  const deploy = {
    name: model,
    ...(alias !== '' && { alias }),
    ...(threshold !== '' && { threshold: Number(threshold) }),
  }
  return {
    ...describeTrainer(choice, manifest, dataset.columns),
    dataset: dataset.id,
    ...(target !== null && { target }),
    features: [...features],
    transforms: prepare === 'auto' ? prepare : preparations.filter((each) => prepare[each] ?? usual[each]),
    // Rare labels are in both parts, or the measures say nothing about them.
    ...(test !== 0 && { split: { test, seed: 0, ...(isLabel && target !== null && { stratify: target }) } }),
    ...(holdOut?.by === 'remainder'
      ? { split: { column: holdOut.column, modulus: Number(choice.modulus ?? 5), remainder: 0 } }
      : holdOut !== null && { [holdOut.by]: holdOut.column }),
    ...(choice.evaluate !== undefined && { evaluate: choice.evaluate }),
    ...(name !== '' && { name }),
    ...(model !== '' && { deploy }),
  }
}
