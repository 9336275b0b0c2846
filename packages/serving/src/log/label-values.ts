import { modelSignatureSchema } from '@celeriac/contracts'
import { readAmount, type ModelVersionRecord } from '@celeriac/core'
import { z } from 'zod'

type Label = string | number | boolean

export interface LabelReader {
  /** Completes the words "is not". */
  readonly expected: string
  /** Returns null for a missing label, and undefined for a wrong one. */
  readonly read: (cell: unknown) => Label | null | undefined
  /** The labels of a regression's training rows, and the bounds beyond which a label is far from them. */
  readonly range?: z.output<typeof rangeSchema> | undefined
}

const rangeSchema = z.object({
  min: z.number(),
  max: z.number(),
  plausible: z.tuple([z.number(), z.number()]),
})

const missing = /^(?:|na|n\/a|#n\/a|nan|null|none)$/i
const decimal = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i
const isLabel = (cell: unknown): cell is Label => ['string', 'number', 'boolean'].includes(typeof cell)

/**
 * Reads labels as the values that these versions predict. The first version decides between classes and numbers.
 * `respell` gives the plain form of a number as the file writes it, such as 1,5.
 */
export function createLabelReader(
  versions: readonly Pick<ModelVersionRecord, 'deployment'>[],
  respell: (text: string, hasAmounts: boolean) => string | null = () => null,
): LabelReader {
  const { type, amount } =
    modelSignatureSchema.safeParse(versions[0]?.deployment['signature']).data?.outputs[0] ?? {}
  const readNumber = (cell: Label): number | undefined => {
    const given = String(cell).trim().replace('−', '-')
    const plain = typeof cell === 'string' ? respell(given, amount !== undefined) : given
    if (plain === null && amount) return readAmount(given, amount) ?? undefined
    const text = plain ?? given
    return decimal.test(text) && Number.isFinite(Number(text)) ? Number(text) : undefined
  }
  const withMissing = (expected: string, read: (cell: Label) => Label | undefined): LabelReader => ({
    expected,
    read(cell) {
      if (!isLabel(cell)) return cell === null || cell === undefined ? null : undefined
      const text = String(cell).trim()
      return read(cell) ?? (missing.test(text) || amount?.words.includes(text) ? null : undefined)
    },
  })
  const lists = versions.map(({ deployment: { classes } }) =>
    Array.isArray(classes) ? classes.filter(isLabel) : [],
  )
  const classes = lists[0]?.length ? [...new Set(lists.flat())] : type === 'boolean' ? [false, true] : []
  if (classes.length === 0)
    return type === 'number'
      ? {
          ...withMissing('a number', readNumber),
          range: rangeSchema.safeParse(versions[0]?.deployment['label_range']).data,
        }
      : withMissing('a text of up to 1,000 characters', (cell) =>
          cell === '' || String(cell).length > 1_000 ? undefined : String(cell),
        )

  // Spreadsheets and pandas turn 1 into 1.0, and true into TRUE.
  const fold = (cell: Label): Label => {
    const text = String(cell).trim().normalize().toLowerCase()
    return text === 'true' || text === 'false' ? Number(text === 'true') : (readNumber(cell) ?? text)
  }
  const exact = new Map(classes.toReversed().map((each) => [String(each), each]))
  const folded = new Map<Label, Label | undefined>()
  for (const each of exact.values()) folded.set(fold(each), folded.has(fold(each)) ? undefined : each)
  const shown = JSON.stringify(classes.slice(0, 10)).slice(1, -1) + (classes.length > 10 ? ',…' : '')
  return withMissing(
    `one of the classes ${shown}`,
    (cell) => exact.get(String(cell)) ?? folded.get(fold(cell)),
  )
}
