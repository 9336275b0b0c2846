export const reuseKinds = [
  /** The outputs came from the cache. */
  'hit',
  /** The cache had nothing for it, so it ran. */
  'miss',
  /** The document asks for the cache, but it was not looked at. */
  'bypassed',
  /** A partial run took the outcome from another run. */
  'taken',
  /** A partial run does not need the operator. */
  'left_out',
] as const

/** A field such as `params.max_depth` that differs from an earlier run. Values that people can read come with it. */
export type FieldChange = {
  readonly field: string
  readonly was?: string
  readonly is?: string
}

/** How the result of an operator task relates to earlier work. */
export type Reuse = {
  readonly kind: (typeof reuseKinds)[number]
  /** The run that computed the outputs; for a miss, the run that it was compared with. */
  readonly run?: string
  readonly changes?: readonly FieldChange[]
  /** Why the cache was bypassed. */
  readonly why?: string
}

/** What a worker needs to use the cache for an attempt. */
export type CacheRequest = {
  /** A miss is compared with the last success of the same operator in this DAG. */
  readonly dag: string
  /** The operator runs whatever the cache holds, and its outputs replace the entry. */
  readonly refresh: boolean
}

/** What a submission asked for, where that is not the whole DAG as its document says. Operators are named by id. */
export type RunSelection = {
  readonly from?: readonly string[]
  readonly to?: readonly string[]
  readonly only?: readonly string[]
  /** The run to take outputs from. */
  readonly reuse?: string
  readonly cache?: false
}

export const changesInWords = (changes: readonly FieldChange[]): string =>
  changes.map(({ field, was, is }) => (was === undefined ? field : `${field} (${was} → ${is})`)).join(', ')
