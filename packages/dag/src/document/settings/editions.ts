/**
 * An edition changes defaults that released documents rely on. To add one, give it a field here, read that from
 * `DagShape.defaults`, and add a row to the table in docs/reference/document-format.md. If it matters to `Dag.test`, also
 * read it in `celeriac/sdk/editions.py`. Defaults are compiled into the plan, so engines and workers know no editions.
 */
import { isMapping, type PlanOperator } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'
import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import { show } from '../../values/show-value.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagSetting } from './dag-setting.ts'
import type { Frames } from './read-frames.ts'

export interface EditionDefaults {
  readonly frames: Frames | null
  /** Whether a schedule on events goes by the intervals of its DAG sources, even if those run at most once a day. */
  readonly followsIntervals: boolean
  /** Whether the document is read as one that `usesWorkflowSyntax`, whatever it holds. */
  readonly isWorkflow: boolean
  /** Whether a model requires the inputs that its training always had, and answers lists instead of JSON text. */
  readonly hasExactSignatures: boolean
  /** Whether the rarer of two labels is positive, instead of the greater. */
  readonly hasRarePositive: boolean
}

const withoutEdition: EditionDefaults = {
  frames: null,
  followsIntervals: false,
  isWorkflow: false,
  hasExactSignatures: false,
  hasRarePositive: false,
}

export const editions: ReadonlyMap<number, EditionDefaults> = new Map([
  [
    2027,
    {
      frames: 'pandas',
      followsIntervals: true,
      isWorkflow: true,
      hasExactSignatures: true,
      hasRarePositive: true,
    },
  ],
])

/** New documents get this edition. */
export const latestEdition = Math.max(...editions.keys())

/** Any other value than an edition gives the defaults of a document without one. */
export const editionDefaults = (edition: unknown): EditionDefaults =>
  (typeof edition === 'number' ? editions.get(edition) : undefined) ?? withoutEdition

const deployers = new Set(['algo_local_model_deploy', 'algo_dc_model_deploy'])

/** Names the operator's parameter that `hasExactSignatures` turns on. */
function findSignatureSwitch({ algoName, params }: PlanOperator): string | null {
  if (deployers.has(algoName)) return 'require_inputs'
  const outputs = algoName === pythonStepAlgorithm ? params['outputs'] : null
  const isTrainer =
    Array.isArray(outputs) && outputs.some((port) => isMapping(port) && port['type'] === 'Model')
  return isTrainer ? 'list_answers' : null
}

export const withExactSignatures = (
  operators: readonly PlanOperator[],
  defaults: EditionDefaults,
): PlanOperator[] =>
  operators.map((operator) => {
    const name = defaults.hasExactSignatures ? findSignatureSwitch(operator) : null
    return name !== null && operator.params[name] == null
      ? { ...operator, params: { ...operator.params, [name]: true } }
      : operator
  })

export const withRarePositive = (
  operators: readonly PlanOperator[],
  defaults: EditionDefaults,
  algorithms: AlgorithmCatalog,
): PlanOperator[] =>
  operators.map((operator) => {
    const { algoName, params } = operator
    const applies =
      defaults.hasRarePositive && algorithms.get(algoName)?.params.properties['rare_positive'] !== undefined
    return applies && params['rare_positive'] == null
      ? { ...operator, params: { ...params, rare_positive: true } }
      : operator
  })

export function readEdition(setting: DagSetting | undefined, problems: ProblemList): number | null {
  if (setting?.node.value == null) return null
  const { value } = setting.node
  if (typeof value === 'number' && editions.has(value)) return value
  const advice =
    typeof value === 'number' && value > latestEdition ? '; a later edition needs a newer Celeriac' : ''
  const message = `edition must be ${[...editions.keys()].join(' or ')}, got ${show(value)}${advice}`
  problems.add({ code: 'invalid_value', message, path: setting.path })
  return null
}
