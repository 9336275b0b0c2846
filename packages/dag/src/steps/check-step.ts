/** The rules for the parameters of a Python step that its manifest cannot express. */
import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import type { ParamViolation } from '../manifest/param-violations.ts'
import { bundlePathFault } from '../names/bundle-paths.ts'
import { show } from '../values/show-value.ts'
import { listOrNull, tableContainers } from './python-step.ts'
import { checkScript } from './script-step.ts'
import { checkStepConnections } from './step-connections.ts'
import { checkStepSchema, checkStepValues, violation, withSchemaDefaults } from './step-schema.ts'

const maxViolations = 50

/** Adds the violations of the step's rules to those of its manifest. At each place the former take precedence. */
export function addStepViolations(
  step: JsonObject,
  found: readonly ParamViolation[],
): readonly ParamViolation[] {
  const own: ParamViolation[] = []
  // A connection's violation comes first and stays alone at its place, because the others would quote a URL.
  const places = new Set<string>()
  for (const each of checkStepConnections(step)) {
    if (own.length < maxViolations) own.push(each)
    places.add(String(each.path))
  }
  for (const each of checkStep(step)) {
    if (own.length === maxViolations) break
    if (!places.has(String(each.path))) own.push(each)
  }
  if (own.length === 0) return found
  const reported = new Set(own.map(({ path }) => path[0]))
  return [...own, ...found.filter(({ path }) => path.length > 0 && !reported.has(path[0]))]
}

function* checkStep(step: JsonObject): Generator<ParamViolation> {
  yield* checkSource(step)
  yield* checkScript(step)
  yield* checkPorts(step, 'inputs')
  yield* checkPorts(step, 'outputs')
  const { schema } = step
  if (!isMapping(schema)) return
  let isSound = true
  for (const found of checkStepSchema(schema)) {
    isSound = false
    yield found
  }
  const values = withSchemaDefaults(step)['params'] ?? {}
  if (isSound && isMapping(values)) yield* checkStepValues(values, schema)
}

const holdsBraces = (value: JsonValue | undefined): boolean =>
  (listOrNull(value) ?? [value]).some((item) => typeof item === 'string' && item.includes('${{'))

function* checkSource(step: JsonObject): Generator<ParamViolation> {
  // Anyone who may start a run chooses its values, so a value must never choose the code.
  const message = 'cannot hold ${{ … }}; a Python step takes the values of a run only under its params'
  const braced = ['file', 'bundle', 'function', 'requirements', 'target', 'env'].filter((n) =>
    holdsBraces(step[n]),
  )
  for (const name of braced) yield violation('value', [name], `${name} ${message}`)
  const { file, bundle = null } = step
  if (typeof file !== 'string' || braced.includes('file')) return
  const fault = bundlePathFault(file)
  if (fault !== null) yield violation('value', ['file'], `file ${fault}; got ${show(file)}`)
  else if (bundle === null)
    yield violation(
      'value',
      ['file'],
      'file needs a bundle that holds it; submit the document with celeriac run or celeriac dags register, which pack it, or write the code under code',
    )
}

export function checkCommandFolder(params: JsonObject): ParamViolation[] {
  if (params['bundle'] != null || params['folder'] == null) return []
  const message =
    'folder needs a bundle that holds it; submit the document with celeriac apply or celeriac run, which pack it'
  return [violation('value', ['folder'], message)]
}

function* checkPorts(step: JsonObject, side: 'inputs' | 'outputs'): Generator<ParamViolation> {
  const names = new Set<string>()
  for (const [index, port] of listOrNull(step[side])?.entries() ?? []) {
    const name = isMapping(port) ? port['name'] : port
    if (typeof name !== 'string') continue
    if (names.has(name)) yield violation('value', [side, index], `two ${side} are named ${show(name)}`)
    names.add(name)
    const fault = isMapping(port) ? containerFault(step, side, port) : null
    if (fault !== null) yield violation('value', [side, index, 'as'], fault)
  }
}

function containerFault(step: JsonObject, side: string, { type = 'Table', as }: JsonObject): string | null {
  if (as === undefined) return null
  if (side !== 'inputs' || type !== 'Table') return 'only an input of the type Table can have as; remove it'
  if (!tableContainers.some((each) => each === as))
    return `as must be one of ${tableContainers.join(', ')}; got ${show(as)}`
  return step['row_wise'] === true && as !== 'pandas'
    ? 'a row-wise operator takes a pandas DataFrame; convert it in the code'
    : null
}
