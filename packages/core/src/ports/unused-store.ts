import type { Instant } from '../encoding/json.ts'

export interface DagVersionKey {
  readonly dagId: string
  readonly version: number
}

/** The folder of a run by the run's id, the file of a data set by its URI, or a bundle by its id. */
export interface LooseFile {
  readonly kind: 'run' | 'dataset' | 'bundle'
  readonly key: string
}

/** Finds what nothing refers to any more: versions of documents, and uploaded files. */
export interface UnusedStore {
  /**
   * Looks at the next `limit` versions, and deletes those that were replaced before the moment and that no run or
   * schedule names. A DAG without a name goes with its only version. `next` is null after the last batch.
   */
  retireDagVersions(batch: {
    readonly replacedBefore: Instant
    readonly after: DagVersionKey | null
    readonly limit: number
  }): Promise<{ readonly versions: number; readonly next: DagVersionKey | null }>
  countUnusedDagVersions(replacedBefore: Instant): Promise<number>
  /**
   * Notes a file before it is put in place, since the row that names it may never be written. The store notes the file
   * of a data set that is deleted or replaced by itself. A second note renews the first.
   */
  noteLooseFile(file: LooseFile): Promise<void>
  /** Renews and returns notes that are older than `ageMs`. `isNamed` says that the run, a data set or a DAG version has the file. */
  claimLooseFiles(batch: {
    readonly kind: LooseFile['kind']
    readonly ageMs: number
    readonly limit: number
  }): Promise<readonly (LooseFile & { readonly isNamed: boolean; readonly notedAt: Instant })[]>
  /** Does nothing and returns false if the note was renewed after it was claimed. */
  forgetLooseFile(file: LooseFile & { readonly notedAt: Instant }): Promise<boolean>
}
