import { AppError } from '../errors/app-error.ts'
import type { Instant, JsonObject } from '../encoding/json.ts'
import type { DagPlan } from '../plans/plan.ts'

export const dagOriginKinds = ['file', 'console', 'sdk', 'api'] as const

/** Where a version came from. The client reports it, so it grants nothing. */
export interface DagOrigin {
  readonly kind: (typeof dagOriginKinds)[number]
  readonly file?: string | undefined
  readonly project?: string | undefined
  readonly target?: string | undefined
  readonly commit?: string | undefined
}

/** Who first stored a version, and from where. Releases up to 0.3 recorded neither. */
export interface DagAuthorship {
  readonly author?: string
  readonly origin?: DagOrigin
}

/** One time that a version became the live one. */
export interface DagPublication {
  readonly by: string
  readonly at: Instant
  readonly comment?: string
}

export interface DagVersionRecord extends DagAuthorship {
  readonly dagId: string
  readonly name: string
  /** Negative for an unnumbered draft. */
  readonly version: number
  /** Oldest first. Empty for a draft, and absent if a release up to 0.3 stored the version. */
  readonly publications?: readonly DagPublication[]
  /** The document as it was sent. */
  readonly source: string
  readonly document: JsonObject
  readonly plan: DagPlan
  readonly contentHash: string
  readonly createdAt: Instant
  /** Only `findDagVersion` sets these two, which are facts about the DAG. */
  readonly isArchived?: true
  readonly formerNames?: readonly string[]
}

export interface DagLabels {
  readonly description: string | null
  readonly owner: string | null
  readonly tags: readonly string[]
}

/** The facts about a DAG that belong to none of its versions. */
export interface DagHead extends DagLabels {
  readonly dagId: string
  readonly name: string
  /** 0 if the DAG has only drafts. */
  readonly liveVersion: number
  /** They still find the DAG, and no other DAG can take them. */
  readonly formerNames: readonly string[]
  /** The project that last applied it, and that project's target. */
  readonly project: string | null
  readonly target: string | null
  /** The file that it was last published from. An edit in the console leaves this as it is. */
  readonly sourceFile: string | null
  readonly archive: DagArchive | null
  /** That of the newest version, which limits the runs of all versions. Lists of DAGs omit it. */
  readonly maxActiveRuns?: number | null
}

export interface DagArchive {
  readonly at: Instant
  readonly by: string
  /** An apply archived it because it had left its project. */
  readonly isPruned?: true
  /** The ids of the schedules that archiving disabled. Restoring enables only these. */
  readonly scheduleIds: readonly string[]
}

export const dagArchived = (name: string): AppError =>
  new AppError('CONFLICT_DAG_ARCHIVED', `the DAG ${name} is archived; restore it first`, {
    details: { dag: name },
  })

export interface DagCatalog {
  /** By id, name or former name. */
  findDagHead(idOrName: string): Promise<DagHead | null>
  /** Includes archived DAGs. */
  listProjectDags(project: string): Promise<readonly DagHead[]>
  /** The names of the unarchived DAGs whose live version calls one of these names or ids. */
  listDagCallers(references: readonly string[]): Promise<readonly string[]>
  setDagArchive(dagId: string, archive: DagArchive | null): Promise<void>
  /** Also renames the DAG's own schedule, and points the others at the new name. CONFLICT_DAG_NAME, CONFLICT_SCHEDULE_EXISTS. */
  renameDag(change: {
    readonly dagId: string
    readonly name: string
    readonly keepsFormerNames: boolean
  }): Promise<void>
  /** Deletes a DAG with its versions and its own schedule. False if a run still needs one of the versions. */
  deleteDag(dagId: string): Promise<boolean>
}
