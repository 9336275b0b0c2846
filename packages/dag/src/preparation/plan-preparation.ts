/** The steps in front of a trainer. A training request and the editor both get them from here. */
import type { JsonObject } from '@celeriac/core'
import { type ColumnKind, type Feature, mostCategories } from './column-kinds.ts'
import type { TrainerNeed } from './trainer-needs.ts'

export interface PreparingStep {
  readonly type: 'date_parts' | 'fill_missing' | 'standardize' | 'one_hot' | 'tfidf' | 'binning'
  readonly algorithm: string
  readonly params: JsonObject
}

const unfit: Partial<Record<ColumnKind, string>> = {
  id: 'most values differ, as ids do',
  free_text: 'free text',
  empty: 'no values',
}

/** Leaves out the columns that a model cannot learn from, unless the user has `named` them. `leftOut` has the reasons. */
export function selectFeatures(
  all: readonly Feature[],
  takes: TrainerNeed,
  named: ReadonlySet<string>,
): { readonly features: readonly Feature[]; readonly leftOut: readonly string[] } {
  const reasons = takes === 'bins' ? { ...unfit, many_categories: 'too many values for a bin each' } : unfit
  // In a file of labels and messages, the text is all there is to learn from.
  const needsText = all.every(({ kind, isSparse }) => kind in reasons || isSparse === true)
  const isLeftOut = ({ name, kind }: Feature): boolean =>
    kind === 'empty' || (kind in reasons && !named.has(name) && !(kind === 'free_text' && needsText))
  return {
    features: all.filter((feature) => !isLeftOut(feature)),
    leftOut: all.filter(isLeftOut).map(({ name, kind }) => `${name} (${reasons[kind]})`),
  }
}

/** A step that would have nothing to do is left out, because each one writes the table again. */
export function planPreparation(
  training: { readonly takes: TrainerNeed; readonly target: string | null; readonly params: JsonObject },
  features: readonly Feature[],
  untouched: readonly string[],
): PreparingStep[] {
  const { takes } = training
  const namesOf = (isWanted: (feature: Feature) => boolean): string[] =>
    features.filter(isWanted).map(({ name }) => name)
  const dates = namesOf(({ kind }) => kind === 'date')
  const texts = namesOf(({ kind }) => kind === 'free_text')
  const categories = namesOf(({ type, kind }) => type === 'string' && kind !== 'free_text')
  const numbers = features.filter(({ type }) => type !== 'string')
  const takesNumbers = takes === 'scaled' || takes === 'numbers'
  const steps: PreparingStep[] = []
  const add = (type: PreparingStep['type'], params: JsonObject): void =>
    void steps.push({ type, algorithm: `algo_local_${type}`, params })

  if (dates.length > 0) {
    const hasTime = features.some(({ type }) => type === 'datetime')
    add('date_parts', {
      columns: dates,
      parts: ['year', 'month', 'day_of_week', ...(hasTime ? ['hour'] : [])],
    })
  }
  // A missing category is not filled: that it is missing often tells something, and it gets the row of zeros.
  // Complete numbers get their fill values too, or one gap in a later file would refuse all its rows.
  if (takesNumbers && numbers.length > 0) add('fill_missing', allBut([...untouched, ...categories, ...texts]))
  // Scaling comes before encoding, so that a rare category does not become a huge number.
  if (takes === 'scaled' && numbers.length > 0) add('standardize', allBut(untouched))
  if (takesNumbers && categories.length > 0)
    add('one_hot', { columns: categories, max_values: mostCategories, keep_frequent: true })
  if (texts.length > 0) add('tfidf', { columns: texts })
  if (takes === 'bins') {
    const { pre_value: positive } = training.params
    const others = untouched.filter((name) => name !== training.target)
    add('binning', {
      y_col: training.target,
      ...(positive !== undefined && { pre_value: positive }),
      ...allBut(others),
    })
  }
  return steps
}

const allBut = (names: readonly string[]): JsonObject => (names.length === 0 ? {} : { exclude: [...names] })
