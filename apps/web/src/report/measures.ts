import { metricRank } from '@celeriac/core'

/** Which measures say most about a model, best known first. Other scores follow, and counts come last. */
const known = [
  'accuracy',
  'auc',
  'f1',
  'macro_f1',
  'precision',
  'recall',
  'ap',
  'log_loss',
  'r2',
  'mae',
  'rmse',
  'mape',
  'silhouette',
  'inertia',
  'ks',
] as const
export type KnownMeasure = (typeof known)[number]

export const isKnownMeasure = (name: string): name is KnownMeasure =>
  (known as readonly string[]).includes(name)

export type Measure = readonly [name: string, value: number]

const placeOf = (name: string): number => (isKnownMeasure(name) ? known.indexOf(name) : known.length)

export const compareMeasures = (a: string, b: string): number =>
  placeOf(a) - placeOf(b) || metricRank(a) - metricRank(b) || a.localeCompare(b)

export const measuresOf = (metrics: Readonly<Record<string, unknown>>): readonly Measure[] =>
  Object.entries(metrics)
    .filter((entry): entry is [string, number] => typeof entry[1] === 'number')
    .toSorted(([a], [b]) => compareMeasures(a, b))

/** The few metrics that a list of versions has room for. Times and counts appear only if there is no score. */
export function chooseLeadingMeasures(metrics: Readonly<Record<string, unknown>>): readonly string[] {
  const names = measuresOf(metrics).map(([name]) => name)
  const scores = names.filter((name) => metricRank(name) <= 1)
  return (scores.length > 0 ? scores : names).slice(0, 4)
}
