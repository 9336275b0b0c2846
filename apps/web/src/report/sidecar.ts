import type { RankingView } from '@celeriac/contracts/http'

/** What an artifact says of itself, as the operators write it. All of it is optional: other versions may have written it. */
export interface ColumnProfile {
  readonly name: string
  readonly dtype: string
  readonly nulls?: number
  /** The number of infinite cells, which the bounds and the mean leave out. */
  readonly infinite?: number
  readonly distinct?: number
  readonly min?: number | string | null
  readonly max?: number | string | null
  readonly mean?: number | null
  readonly std?: number | null
  readonly histogram?: { readonly min: number; readonly max: number; readonly counts: readonly number[] }
  /** Most frequent values with their counts. */
  readonly top?: readonly (readonly [value: unknown, count: number])[]
  /** Names of the figures above that are estimated from a sample. */
  readonly approximate?: readonly string[]
}

type Labels = { readonly name: string; readonly title: string }
export interface CurveChart extends Labels {
  readonly kind: 'curve'
  readonly x: string
  readonly y: string
  readonly series: readonly {
    readonly name: string
    readonly points: readonly (readonly [number, number])[]
  }[]
}
export interface BarChart extends Labels {
  readonly kind: 'bar'
  readonly x: string
  readonly y: string
  readonly bars: readonly (readonly [label: string | number, value: number])[]
}
export interface MatrixChart extends Labels {
  readonly kind: 'matrix'
  readonly rows: readonly unknown[]
  readonly columns: readonly unknown[]
  readonly values: readonly (readonly number[])[]
  /** For two classes: the labels that `negative` and `positive` stand for. Null stands for all other labels. */
  readonly labels?: readonly (string | null)[]
}
export interface TableChart extends Labels {
  readonly kind: 'table'
  /** Present if the table ranks algorithms. */
  readonly ranking?: RankingView
  readonly columns: readonly string[]
  readonly rows: readonly (readonly unknown[])[]
}
export type ReportChart = CurveChart | BarChart | MatrixChart | TableChart

export interface Sidecar {
  readonly bytes?: number
  readonly files?: readonly string[]
  readonly columns?: readonly ColumnProfile[]
  readonly metrics?: Readonly<Record<string, number>>
  readonly positive?: unknown
  readonly baseline_label?: string
  readonly charts?: readonly ReportChart[]
  readonly algorithm?: string
  readonly library?: string
  readonly library_version?: string
  readonly params?: Readonly<Record<string, unknown>>
  readonly features?: readonly { readonly name: string; readonly dtype: string }[]
  readonly target?: string | null
  readonly rows?: number
}
