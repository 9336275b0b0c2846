/** A document without its short forms and other spellings, for `load_dag` in `celeriac/sdk/dag_files.py`. */
import {
  decodeExact,
  isMapping,
  stringifyDecoded,
  type JsonObject,
  type JsonValue,
  type PlanOperator,
} from '@celeriac/core'
import {
  defaultDagLimits,
  exactOf,
  isPythonStep,
  manifestForOperator,
  nodeAt,
  ProblemList,
  readYaml,
} from '@celeriac/dag'
import type { AlgorithmCatalog, DagParseResult } from '@celeriac/dag'

const mappingIn = (value: JsonValue | undefined): JsonObject => (isMapping(value) ? value : {})

/** JSON text, which keeps 1.0 and long integers. */
export function writeOutline(
  text: string,
  { plan, schedule }: DagParseResult & { ok: true },
  algorithms: AlgorithmCatalog,
): string {
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems)) ?? undefined
  const idOf = (ordinal: number): string | undefined => plan.operators[ordinal]?.id
  const operators = plan.operators.flatMap((operator) => {
    const node = nodeAt(root, 'dag', 'operator_details', operator.id)
    if (node === undefined) return []
    const written = mappingIn(decodeExact(exactOf(node)))
    // A condition takes over the upstream operators and the rule of its operator.
    const guard = plan.operators[operator.guard ?? -1]
    const { upstream, triggerRule } = guard ?? operator
    const manifest = algorithms.get(operator.algoName)
    const ports = manifest && manifestForOperator(manifest, operator.params).outputs
    const details = {
      ...describeWork(written, operator),
      for_each: written['for_each'] ?? null,
      python_types: written['python_types'] ?? null,
      when: guard?.params['expression'] ?? null,
      depends_on: upstream.map(idOf),
      trigger_rule: triggerRule,
      allow_failure: operator.forEach?.allowsItemFailure === true ? 'items' : operator.allowFailure === true,
    }
    return {
      id: operator.id,
      details,
      has_references: operator.templates !== undefined,
      inputs: operator.inputs.map(({ port, from, fromPort }) => [port, idOf(from), fromPort]),
      outputs: (ports ?? []).map(({ name, type }) => [name, type]),
    }
  })
  const parameters = (plan.parameters ?? []).map(({ name, type, enum: choices = null, ...rest }) => {
    const value = rest.defaultFrom === undefined ? rest.default : `\${{ run.${rest.defaultFrom} }}`
    const usual =
      value === undefined ? {} : { default: decodeExact({ value, form: rest.defaultForm ?? null }) }
    return [name, { type, enum: choices, ...usual }] as const
  })
  return stringifyDecoded({
    schedule: schedule?.spec ?? null,
    parameters: Object.fromEntries(parameters),
    operators,
  })
}

function describeWork(written: JsonObject, { algoName, params, task, wait }: PlanOperator): JsonObject {
  if (task !== undefined)
    return { task: task.name, args: written['args'] ?? null, kwargs: written['kwargs'] ?? null }
  if (wait?.kind === 'run') return { run: { dag: wait.dag, ...mappingIn(written['run']) } }
  if (wait?.kind === 'time') return { wait: { for: wait.delayMs / 1_000, ...params } }
  if (wait !== undefined) return { wait: isMapping(written['wait']) ? written['wait'] : { approval: {} } }
  const own = mappingIn(
    written['algo_name'] == null ? (written['command'] ?? written['http']) : written['params'],
  )
  if (isPythonStep(algoName))
    return {
      algo_name: algoName,
      params: { ...params, params: { ...mappingIn(params['params']), ...mappingIn(own['params']) } },
    }
  // The parser reads `yes` and `1_000` by the type of their parameter.
  const converted = Object.entries(params).filter(
    ([name, value]) => typeof own[name] === 'string' && typeof value !== 'string',
  )
  return { algo_name: algoName, params: { ...own, ...Object.fromEntries(converted) } }
}
