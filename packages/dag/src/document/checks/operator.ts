import type {
  JsonObject,
  PlainTask,
  PlanForEach,
  PlanWait,
  Resources,
  RetryPolicy,
  Template,
  TriggerRule,
  ValueForm,
  Sensitivity,
} from '@celeriac/core'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import type { DocumentPath } from '../problems/document-path.ts'

/** The keys that say what an operator is. It has exactly one of them. */
export const operatorKinds = ['task', 'algo_name', 'wait', 'run', 'command', 'http'] as const
export type OperatorKind = (typeof operatorKinds)[number]

/** An operator as far as it could be read. In a document without errors nothing of it is missing. */
export interface CheckedOperator {
  /** Position in operator_list; -1 when it is not listed. */
  readonly ordinal: number
  readonly id: string
  /** `dag.operator_details.<id>`, or its place in the list when it has no details. */
  readonly path: DocumentPath
  /**
   * Null for a task, and when the algorithm is unknown: nothing can then be said about its ports. An operator of the
   * engine has one without a name, for its ports alone.
   */
  readonly manifest: AlgorithmManifest | null
  readonly kind: OperatorKind
  /** Null for an algorithm. */
  readonly task: PlainTask | null
  readonly wait: PlanWait | null
  readonly forEach: Omit<PlanForEach, 'tablePorts'> | null
  readonly skipsOnTimeout: boolean
  readonly allowsFailure: boolean
  readonly materializes: boolean
  readonly silence: readonly string[]
  readonly lock: string | null
  readonly sensitivity: Sensitivity | null
  /** As it was written. The manifest has the canonical name. */
  readonly algoName: string
  readonly executor: string
  readonly platform: string | null
  readonly resources: Resources | null
  readonly conf: Readonly<Record<string, string>> | null
  readonly params: JsonObject
  readonly form: ValueForm
  /** Null when nothing in its params or arguments refers to values of the run. */
  readonly templates: readonly Template[] | null
  readonly triggerRule: TriggerRule
  readonly retry: RetryPolicy
  readonly timeoutMs: number | null
}

/** Whether an edge at this end can only say what comes first. The ports of an algorithm are checked instead. */
export const isPortless = ({ kind, manifest }: CheckedOperator, side: 'inputs' | 'outputs'): boolean =>
  kind !== 'algo_name' && (manifest?.[side].length ?? 0) === 0

export interface CheckedEdge {
  readonly from: CheckedOperator
  readonly fromPort: number
  readonly to: CheckedOperator
  readonly toPort: number
  /** It names no ports. */
  readonly isBare: boolean
  /** It only says what comes first: it carries nothing and takes no port. */
  readonly isOrder: boolean
  /** `dag.operator_rels.<source>[n]` */
  readonly path: DocumentPath
}

/** The edges that could be read, and the input ports at which a broken edge was meant to end. */
export interface CheckedEdges {
  readonly edges: readonly CheckedEdge[]
  readonly spokenFor: ReadonlyMap<CheckedOperator, ReadonlySet<number>>
}
