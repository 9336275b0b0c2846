/** The table of flowers and what the reference system's routes answer. */
import type { IrisView } from '@celeriac/contracts/http'
import { ApiError } from '../api/client.ts'

export const measures = ['sepal_len', 'sepal_width', 'petal_len', 'petal_width'] as const
export type Measure = (typeof measures)[number]
export type Flower = Readonly<Record<Measure, number>>

/** What was typed. */
export type FlowerTexts = Readonly<Record<Measure | 'category', string>>
export const noFlower: FlowerTexts = {
  sepal_len: '',
  sepal_width: '',
  petal_len: '',
  petal_width: '',
  category: '',
}
export const textsOf = ({ id: _id, ...row }: IrisView): FlowerTexts => ({
  sepal_len: String(row.sepal_len),
  sepal_width: String(row.sepal_width),
  petal_len: String(row.petal_len),
  petal_width: String(row.petal_width),
  category: row.category,
})

/** These routes answer `{"sepal_len": ["…"]}` by field. */
export function irisFault(error: unknown, field: Measure | 'category' | 'cluster_number'): string | null {
  const messages = error instanceof ApiError ? error.body[field] : undefined
  return Array.isArray(messages) ? messages.join(' ') : null
}

const ofFields = [...measures, 'category', 'cluster_number'] as const

/** What belongs to no field. */
export const irisRest = (error: unknown): unknown =>
  ofFields.some((field) => irisFault(error, field) !== null) ? null : error

/** The two pictures of the flowers: length and width of each kind of leaf. */
export const pairs = [
  ['sepal_len', 'sepal_width'],
  ['petal_len', 'petal_width'],
] as const
