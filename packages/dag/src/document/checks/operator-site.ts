import { engineExecutor, type JsonObject, type PlanWait, type Template } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'
import type { ParamsValidator } from '../../manifest/create-params-validator.ts'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import type { Reader } from '../context/late-scope.ts'
import { findTemplates, type TemplateSource } from '../context/operator-templates.ts'
import type { ParameterScope } from '../context/parameter-scope.ts'
import type { DagLimits } from '../limits.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagShape } from '../read-shape.ts'
import type { YamlMapping } from '../yaml/yaml-tree.ts'
import type { CheckedOperator } from './operator.ts'

export interface OperatorContext {
  readonly algorithms: AlgorithmCatalog
  readonly executors: readonly string[]
  readonly limits: DagLimits
  readonly scope: ParameterScope
  readonly validatorOf: (manifest: AlgorithmManifest) => ParamsValidator
  readonly notifyTargets: readonly string[] | undefined
  readonly shape: DagShape
}

/** One operator that is being read. */
export interface OperatorSite {
  readonly details: YamlMapping
  readonly path: DocumentPath
  readonly reader: Reader
  readonly context: OperatorContext
  readonly problems: ProblemList
}

/** What an operator does, apart from the settings that all kinds share. */
export type OperatorWork = Partial<
  Pick<CheckedOperator, 'manifest' | 'task' | 'wait' | 'algoName' | 'executor' | 'params' | 'templates'>
>

/** Returns null if there are none. */
export function templatesIn(
  source: TemplateSource,
  { context: { scope }, reader, problems }: OperatorSite,
): readonly Template[] | null {
  const templates = findTemplates(source, { scope, reader, problems })
  return templates.length === 0 ? null : templates
}

const portless: AlgorithmManifest = {
  manifest_version: 1,
  algo_name: '',
  cn_name: '',
  en_name: '',
  category: 'read',
  cn_category: '',
  description: '',
  cn_description: '',
  executor: 'local',
  deterministic: false,
  hidden: true,
  inputs: [],
  outputs: [],
  params: { type: 'object', properties: {} },
}
const withTable: AlgorithmManifest = { ...portless, outputs: [{ index: 0, name: 'table', type: 'Table' }] }

/** With `for_each`, work that has no outputs gets one: a table with a row of values for each item. */
export const withItemTable = (manifest: AlgorithmManifest | null): AlgorithmManifest => ({
  ...(manifest ?? portless),
  outputs: withTable.outputs,
})

/** An operator that needs no worker. */
export const engineWork = (
  wait: PlanWait,
  params: JsonObject,
  templates: readonly Template[] | null,
): OperatorWork => ({
  manifest: wait.kind === 'run' && wait.output !== undefined ? withTable : portless,
  algoName: wait.kind === 'run' ? 'run' : 'wait',
  executor: engineExecutor,
  wait,
  params,
  templates,
})
