import { type ArtifactLayout, readSidecar, unlessUnreadable } from '@celeriac/artifacts'
import type { Cell, CheckedRow, ModelSignature } from '@celeriac/contracts'
import type { ModelVersionRecord } from '@celeriac/core'
import { z } from 'zod'
import { binOf } from './score-reference.ts'

const categoriesSchema = z.array(z.union([z.string(), z.number(), z.boolean()])).optional()

/** Written at deployment; `drift/input_histograms.py` describes the fields. */
const histogramSchema = z
  .object({
    name: z.string(),
    rows: z.number(),
    shares: z.array(z.number()),
    cuts: z.array(z.number()).optional(),
    categories: categoriesSchema,
    rare: categoriesSchema,
    null_tokens: z.array(z.string()).optional(),
    trim: z.boolean().optional(),
    encoded: z.boolean().optional(),
    range: z
      .object({ min: z.number(), max: z.number(), mean: z.number(), std: z.number(), grows: z.boolean() })
      .optional(),
  })
  .refine(
    ({ shares, cuts, categories = [] }) => shares.length === (cuts ? cuts.length + 1 : categories.length) + 2,
  )
export type InputHistogram = z.output<typeof histogramSchema>

const moment = /\d[-/.]\w+[-/.]\d|\d:\d\d|^(19|20)\d\d\W?[QW]?\d|\w\W+(19|20)\d\d$/
/** Amounts with units, compound keys and addresses, which code takes apart. A few of them may be bands or grades. */
const parsed = /^\W*\d|\d\D+\d|@|:\/\//

/** Whether new values are normal, as for sentences, ids and dates. `list_categories` in Python has the same rule. */
export function isFreeText({ categories, rare, encoded, shares, rows }: InputHistogram): boolean {
  if (categories === undefined || encoded === true) return false
  const half = (1 - (shares.at(-1) ?? 0)) / 2
  if (rare === undefined) return (shares.at(-2) ?? 0) > half
  const texts = [...categories, ...rare].filter((value) => typeof value === 'string')
  const taken = texts.filter((text) => moment.test(text) || (texts.length > 20 && parsed.test(text)))
  if (taken.length > texts.length / 2) return true
  const sentences = texts.filter((text) => text.split(' ', 4).length === 4)
  return texts.length > 20 && (texts.length > half * rows || sentences.length > texts.length / 2)
}

/** Returns every category that training had, or undefined if there is no such list. */
export const listCategories = (histogram: InputHistogram): InputHistogram['categories'] =>
  histogram.rare === undefined || isFreeText(histogram)
    ? undefined
    : [...(histogram.categories ?? []), ...histogram.rare]

/** The lowest and the highest number that get no warning. `find_limits` in Python has the same rule, with its reasons. */
export function findLimits({ range, cuts = [], rows }: InputHistogram): readonly [number, number] {
  if (range === undefined) {
    if (cuts.length < 5) return [-Infinity, Infinity]
    const [first = 0, second = 0, before = 0, last = 0] = [...cuts.slice(0, 2), ...cuts.slice(-2)]
    const steep = (8 * Math.max(second - first, last - before)) / (last - first)
    const wide = Math.max((last - first) * Math.max(32 / (cuts.length - 1), steep ** 4), Math.abs(first) / 2)
    return [first - wide, last + wide]
  }
  const { min, max, mean, std, grows } = range
  const reach = Math.max(max - mean, mean - min)
  const tail = (reach / std) ** 2 * (60 / rows) ** 0.7
  const margin = Math.max(reach * Math.max(grows ? 50 : 3 + 90 / rows, tail), Math.abs(mean) / 2)
  const floor = min >= 0 && !grows ? -Math.min(min, std) - (std * 100) / rows : -Infinity
  return [Math.max(min - margin, floor), max + margin]
}

/** The histograms are those of the first inputs, in the same order. */
export interface WatchedSignature extends ModelSignature {
  readonly histograms?: readonly InputHistogram[]
}

export const hasInputHistograms = ({ deployment }: ModelVersionRecord): boolean =>
  Number(deployment['watched_inputs']) > 0

/** The histograms are too large for the registry, so they are in the sidecar. Empty if that is missing or damaged. */
export async function readInputHistograms(
  model: ModelVersionRecord,
  artifacts: Pick<ArtifactLayout, 'root'>,
): Promise<readonly InputHistogram[]> {
  if (!hasInputHistograms(model)) return []
  const sidecar = await unlessUnreadable(readSidecar(model.uri, artifacts), null)
  return z.array(histogramSchema).safeParse(sidecar?.['input_histograms']).data ?? []
}

/** Each input has one counter per share (its bins, other values, nulls), then one for unknown categories. */
export const countersOf = ({ shares }: InputHistogram): number => shares.length + 1

interface Lookup {
  readonly start: number
  /** Null for categories. */
  readonly edges: readonly number[] | null
  readonly places: ReadonlyMap<Cell, number>
  readonly trim: boolean
  readonly nullPlace: number
  /** For values that `places` lacks. */
  readonly restPlace: number
}

/** Counts the cells of served rows. It runs for every prediction: one binary search or map look-up per cell. */
export class InputCounter {
  /** Number of counters of all inputs together. */
  readonly width: number = 0
  readonly #lookups: Lookup[] = []

  constructor(histograms: readonly InputHistogram[]) {
    for (const histogram of histograms) {
      const { cuts, categories = [], rare, null_tokens: tokens = [], trim = false, shares } = histogram
      const [other, nullPlace, unknown] = [shares.length - 2, shares.length - 1, shares.length]
      // Later entries win: a token that the training kept as a category is not a null.
      const places = new Map<Cell, number>([
        ...tokens.map((token) => [token, nullPlace] as const),
        ...(rare ?? []).map((value) => [value, other] as const),
        ...categories.map((value, place) => [value, place] as const),
      ])
      const edges = cuts === undefined ? null : [-Infinity, ...cuts, Infinity]
      this.#lookups.push({
        start: this.width,
        edges,
        places,
        trim,
        nullPlace,
        restPlace: rare === undefined ? other : unknown,
      })
      this.width += countersOf(histogram)
    }
  }

  /** Adds to the counters from `offset` on. */
  add(rows: readonly CheckedRow[], counts: Float64Array, offset = 0): void {
    const lookups = this.#lookups
    for (const row of rows)
      for (let column = 0; column < lookups.length; column++) {
        const { start, edges, places, trim, nullPlace, restPlace } = lookups[column] as Lookup
        const cell = row[column] ?? null
        // A long integer may come as text, while its histogram holds numbers.
        const place =
          cell === null
            ? nullPlace
            : typeof cell === 'object'
              ? restPlace
              : edges === null
                ? (places.get(trim ? String(cell).trim() : cell) ?? places.get(Number(cell)) ?? restPlace)
                : binOf(edges, Number(cell))
        const at = offset + start + place
        counts[at] = (counts[at] ?? 0) + 1
      }
  }

  count(rows: readonly CheckedRow[]): Float64Array {
    const counts = new Float64Array(this.width)
    this.add(rows, counts)
    return counts
  }
}
