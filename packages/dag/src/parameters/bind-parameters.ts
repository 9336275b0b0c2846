import {
  AppError,
  filledOperator,
  isLateReference,
  isLateTemplate,
  parseInstant,
  placeholdersIn,
  placeholdersOf,
  placementFault,
  referenceName,
  referredValue,
  type DagPlan,
  type JsonObject,
  type JsonValue,
  type Parameter,
  type PlanOperator,
  type RunContext,
  type RunTimes,
  type Template,
  type ValueForm,
} from '@celeriac/core'
import { concerns } from '../document/context/template-validator.ts'
import { formatPath } from '../document/problems/document-path.ts'
import { defaultDagLimits } from '../document/limits.ts'
import type { ProblemCode } from '../document/problems/problem.ts'
import type { AlgorithmCatalog } from '../manifest/algorithm-catalog.ts'
import type { ParamViolation } from '../manifest/param-violations.ts'
import { paramsValidatorOf } from '../manifest/params-validator.ts'
import { nearestName } from '../names/nearest-name.ts'
import { show } from '../values/show-value.ts'
import { findRounding, maxValueCharacters, readValue } from './parameter-value.ts'

/** Values are checked on the thread that serves requests, so what they add to a whole plan is bounded too. */
const maxAddedCharacters = 8 * 1_024 * 1_024
const maxFaults = 50

export interface BindingFault {
  readonly code: ProblemCode
  readonly path: string
  readonly message: string
}

/** The values of a run: those that are given, and defaults for the others. */
export function bindParameters(
  declared: readonly Parameter[],
  given: JsonObject,
  times: RunTimes,
): { readonly context: RunContext; readonly faults: readonly BindingFault[] } {
  const names = new Set(declared.map(({ name }) => name))
  const faults = Object.keys(given)
    .filter((name) => !names.has(name))
    .slice(0, maxFaults)
    .map((name) => unknownName(name, [...names]))
  const parameters: Record<string, JsonValue> = {}
  const form: Record<string, ValueForm> = {}
  for (const parameter of declared) {
    const { name, type, defaultFrom } = parameter
    const path = `parameters.${name}`
    const usual = defaultFrom === undefined ? parameter.default : times[defaultFrom]
    const value = Object.hasOwn(given, name) ? given[name] : usual
    if (value !== undefined) {
      // The document's reader has checked the digits of a default, which a rerun gives back.
      const rounding = JSON.stringify(value) === JSON.stringify(usual) ? null : findRounding(parameter, value)
      const givenForm = Object.hasOwn(given, name) ? null : parameter.defaultForm
      const read = rounding === null ? readValue(parameter, value, givenForm) : { fault: rounding }
      if ('value' in read && read.form) form[`.${name}`] = read.form
      if ('value' in read) parameters[name] = read.value
      else faults.push({ code: 'invalid_value', path, message: `${name} ${read.fault}` })
    } else if (parameter.isRequired) {
      const message = `${name} (${type}) has no default; give it a value, for example with --param ${name}=VALUE`
      faults.push({ code: 'missing_parameter', path, message })
    }
  }
  if (JSON.stringify(parameters).length > maxValueCharacters)
    faults.push(tooLarge(`the values have more than ${maxValueCharacters} characters`))
  // The times may be the whole context of another run.
  const { form: _other, dataset_ids: _ids, ...own }: RunContext = { ...times, parameters }
  return { context: Object.keys(form).length === 0 ? own : { ...own, form }, faults }
}

function unknownName(name: string, known: readonly string[]): BindingFault {
  const nearest = nearestName(name, known)
  const hint =
    nearest === undefined ? `it has ${known.slice(0, 20).join(', ') || 'none'}` : `did you mean ${nearest}?`
  return {
    code: 'unknown_parameter',
    path: formatPath(['parameters', name]),
    message: `the DAG has no parameter ${show(name)}; ${hint}`,
  }
}

const tooLarge = (what: string): BindingFault => ({
  code: 'params_too_large',
  path: 'parameters',
  message: `${what}; put data into a data set`,
})

type Head = { readonly id: string; readonly context: RunContext }

/** Fills the values in, and checks each operator that got one against the manifest of its algorithm. */
export function bindPlan(
  plan: DagPlan,
  head: Head,
  algorithms: AlgorithmCatalog,
): { readonly plan: DagPlan; readonly faults: readonly BindingFault[] } {
  const misplaced = firstMisplaced(plan, head)
  if (misplaced !== null) return { plan, faults: [misplaced] }
  const operators = plan.operators.map((operator) => filledOperator(operator, head))
  const faults: BindingFault[] = []
  for (const operator of operators)
    if (faults.length < maxFaults) faults.push(...violations(operator, algorithms), ...untilFaults(operator))
  return { plan: { ...plan, operators }, faults }
}

/** Sizes are added up before anything is written, because one value may be referred to thousands of times. */
function firstMisplaced(plan: DagPlan, head: Head): BindingFault | null {
  let total = 0
  for (const operator of plan.operators) {
    const { id } = operator
    const limit = Math.min(total + defaultDagLimits.paramsCharacters, maxAddedCharacters)
    for (const placeholder of placeholdersIn(operator)) {
      if (isLateReference(placeholder)) continue
      const value = referredValue(placeholder, head) ?? null
      total += JSON.stringify(value).length
      if (total > limit)
        return tooLarge(
          `with these values operator ${id} is too large: references may add ${defaultDagLimits.paramsCharacters} characters to an operator, and ${maxAddedCharacters} to a DAG`,
        )
      const fault = placementFault(placeholder, value)
      if (fault === null) continue
      const message = `in operator ${id}, ${placeholder.name} ${fault}; got ${show(value)}`
      return { code: 'invalid_value', path: referenceName(placeholder), message }
    }
  }
  return null
}

function violationsOf(
  { algoName, params }: PlanOperator,
  algorithms: AlgorithmCatalog,
): readonly ParamViolation[] {
  const manifest = algorithms.get(algoName)
  return manifest === undefined ? [] : paramsValidatorOf(manifest).apply(params).violations
}

/** The references that a violation is most likely due to. */
function blame({ path }: Pick<ParamViolation, 'path'>, templates: readonly Template[]): string {
  const own = templates.filter((template) => template.path[1] === path[0])
  const names = new Set((own.length > 0 ? own : templates).flatMap(placeholdersOf).map(referenceName))
  return `with this value of ${[...names].join(', ')}`
}

/** Texts with late references are still as written here. `checkFilledParams` judges them. */
function violations(operator: PlanOperator, algorithms: AlgorithmCatalog): BindingFault[] {
  const { id, templates = [] } = operator
  const [late, filled] = [templates.filter(isLateTemplate), templates.filter((each) => !isLateTemplate(each))]
  if (filled.length === 0) return []
  const isAboutFilled = (violation: ParamViolation): boolean =>
    filled.some((each) => concerns(violation, each)) && !late.some((each) => concerns(violation, each))
  return violationsOf(operator, algorithms)
    .filter((violation) => late.length === 0 || isAboutFilled(violation))
    .slice(0, maxFaults)
    .map((violation) => ({
      code: 'invalid_value',
      path: formatPath(['dag', 'operator_details', id, 'params', ...violation.path]),
      message: `${blame(violation, filled)}, operator ${id} cannot run: ${violation.message}`,
    }))
}

function untilFaults({ id, wait, params: { until }, templates }: PlanOperator): BindingFault[] {
  if (wait?.kind !== 'time' || templates === undefined || templates.some(isLateTemplate)) return []
  if (typeof until === 'string' && parseInstant(until) !== null) return []
  const path = formatPath(['dag', 'operator_details', id, 'wait', 'until'])
  const message = `${blame({ path: ['until'] }, templates)}, operator ${id} cannot run: until must be a date and time such as 2026-01-31 06:00; got ${show(until)}`
  return [{ code: 'invalid_value', path, message }]
}

/**
 * Checks an operator whose items and upstream values have been filled in against its manifest. Throws
 * TASK_INVALID_PARAMS. An operator without such references was checked when its run was created.
 */
export function checkFilledParams(operator: PlanOperator, algorithms: AlgorithmCatalog): void {
  const late = operator.templates?.filter(isLateTemplate) ?? []
  const found = late.length === 0 ? [] : violationsOf(operator, algorithms)
  if (found.length === 0) return
  const faults = found
    .slice(0, 5)
    .map(
      (violation) =>
        `${blame(violation, late)}, ${formatPath(['params', ...violation.path])} does not fit: ${violation.message}`,
    )
  throw new AppError('TASK_INVALID_PARAMS', faults.join('; '))
}
