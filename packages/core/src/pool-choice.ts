/** What a document, a submission or an operator may say about its turn. */
export interface PoolChoice {
  readonly pool?: string | undefined
  /** A head start in seconds. A negative one lets others go first. */
  readonly priority?: number | undefined
}
