/**
 * A page of a list, newest first. `cursor` of the last page is null. What is added while someone pages comes before the
 * pages already read and moves none of them; a DAG or data set that is registered anew goes there too.
 */
export interface Page<T> {
  readonly items: readonly T[]
  readonly cursor: string | null
}
