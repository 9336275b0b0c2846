/** A trigger rule lets a join run after a skip. Its code then gets defaults in place of the missing values. */
import { isMapping, type JsonObject, type JsonValue } from '../encoding/json.ts'
import type { PlanOperator } from '../plans/plan.ts'
import { fillTemplates, type Template } from './template.ts'
import { findSkip, type UpstreamSource } from './values.ts'

const asMapping = (value: JsonValue | undefined): JsonObject => (isMapping(value) ? value : {})

/** Resolves the references of a Python operator or a task that stand alone and lead to a skipped operator. */
export function withSkippedValues(operator: PlanOperator, source: UpstreamSource): PlanOperator {
  const { templates = [], task } = operator
  const choices = templates.map((template) => chooseStandIn(template, operator, source))
  if (choices.every((choice) => choice === 'none')) return operator
  const pick = (choice: StandIn): Template[] => templates.filter((_, at) => choices[at] === choice)
  const omitted = new Set(pick('default').map(({ path }) => path.at(-1)))
  const omit = (named: JsonValue | undefined): JsonObject =>
    Object.fromEntries(Object.entries(asMapping(named)).filter(([name]) => !omitted.has(name)))
  const rest = { ...operator, templates: pick('none') }
  if (task !== undefined) return { ...rest, task: { ...task, kwargs: omit(task.kwargs) } }
  const { params } = fillTemplates({ params: operator.params }, pick('null'), () => null)
  return { ...rest, params: { ...params, params: omit(params['params']) } }
}

/** With `none`, the reference is looked up as usual. That gives an empty list for a `for_each`, or else fails. */
type StandIn = 'default' | 'null' | 'none'

function chooseStandIn(
  { path, parts: [only] }: Template,
  { algoName, params }: PlanOperator,
  source: UpstreamSource,
): StandIn {
  const skip = typeof only === 'object' && only.place === 'whole' ? findSkip(only, source) : null
  if (skip === null) return 'none'
  if (path[0] === 'kwargs') return path.length === 2 && skip === 'branch' ? 'default' : 'none'
  const [, group, name, ...inner] = path
  if (!/^algo_(local|dc)_python$/.test(algoName) || group !== 'params' || name === undefined) return 'none'
  if (inner.length > 0) return skip === 'branch' ? 'null' : 'none'
  const { properties, required } = asMapping(params['schema'])
  const declared = asMapping(properties)[name]
  if (!(Array.isArray(required) && required.includes(name)))
    return skip === 'branch' || declared !== undefined ? 'default' : 'none'
  return skip === 'branch' && [asMapping(declared)['type']].flat().includes('null') ? 'null' : 'none'
}
