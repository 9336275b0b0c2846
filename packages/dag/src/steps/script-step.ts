/** A Python step with `script: true` runs as `__main__`, and its ports are files. `steps/scripts/` in Python has the same rules. */
import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import type { ParamViolation } from '../manifest/param-violations.ts'
import { bundlePathFault } from '../names/bundle-paths.ts'

type Side = 'inputs' | 'outputs'

const fileTypes = { inputs: ['Table', 'Report', 'Files'], outputs: ['Table', 'Report', 'Files', 'Model'] }

export const defaultPortPath = (side: Side, name: string, type: string): string =>
  `${side}/${name}${type === 'Table' ? '.csv' : type === 'Report' ? '.json' : ''}`

const mlflowVariable =
  /^MLFLOW_(TRACKING_(URI|TOKEN|USERNAME|PASSWORD|AUTH|AWS_SIGV4)|REGISTRY_URI|RUN_CONTEXT)$/

/** Sorted, because a stored plan does not keep the order of keys. */
const listVariables = ({ env }: JsonObject): [string, JsonValue][] =>
  isMapping(env) ? Object.entries(env).toSorted(([a], [b]) => (a < b ? -1 : 1)) : []

/** These count as code: a path or a variable can replace a module or name a model to load, and an argument can be any option. */
export const describeInvocation = (step: JsonObject): JsonValue[] =>
  step['script'] === true
    ? [
        ...['args', 'allow_options', 'inputs', 'outputs'].map((name) => step[name] ?? null),
        ...listVariables(step),
      ]
    : []

const isSet = (value: JsonValue | undefined): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value)

export function* checkScript(step: JsonObject): Generator<ParamViolation> {
  const isScript = step['script'] === true
  for (const name of isScript ? ['function', 'params', 'row_wise'] : ['args', 'allow_options', 'env']) {
    const message = isScript
      ? `a script cannot have ${name}; it runs from top to bottom, and takes its values in args`
      : `only a script has ${name}; set script: true, or pass a function's values in params`
    if (isSet(step[name])) yield { kind: 'value', path: [name], message }
  }
  for (const [name, value] of isScript ? listVariables(step) : []) {
    const message = findVariableFault(step, name, value)
    if (message !== null) yield { kind: 'value', path: ['env', name], message }
  }
  const taken = new Set<string>()
  for (const side of ['inputs', 'outputs'] as const) {
    const ports: readonly JsonValue[] = Array.isArray(step[side]) ? step[side] : []
    for (const [index, written] of ports.entries()) {
      const port = isMapping(written) ? written : { name: written }
      const stray =
        'path' in port ? "only a script's ports have a path; set script: true, or remove it" : null
      const message = isScript ? findPortFault(step, side, port, taken) : stray
      if (message !== null) yield { kind: 'value', path: [side, index], message }
    }
  }
}

function findVariableFault(step: JsonObject, name: string, value: JsonValue): string | null {
  if (!/^[A-Za-z_]\w*$/.test(name))
    return "a variable's name has only letters, digits and underscores, and cannot start with a digit"
  if (name.startsWith('CELERIAC_')) return 'names that start with CELERIAC_ are reserved; choose another'
  if (isSet(step['mlflow']) && mlflowVariable.test(name))
    return 'the connection in mlflow controls this variable; remove it from env'
  if (typeof value !== 'string') return null
  // Through a variable such as PYTHONPATH, whoever starts a run could choose the code.
  if (value.includes('${{')) return 'a variable has a fixed value; pass the values of a run in args'
  return value.includes('\0') ? 'a variable cannot contain a NUL' : null
}

/** Adds the port's path to `taken`. The manifest reports values of the wrong type. */
function findPortFault(step: JsonObject, side: Side, port: JsonObject, taken: Set<string>): string | null {
  const { name, type = 'Table' } = port
  if (typeof name !== 'string' || typeof type !== 'string') return null
  if (!fileTypes[side].includes(type))
    return `a script's ${side} are files, so they have one of the types ${fileTypes[side].join(', ')}`
  if ('as' in port) return 'a script reads its inputs from files; remove as'
  const { path = defaultPortPath(side, name, type) } = port
  if (typeof path !== 'string') return null
  if (path.includes('${{'))
    return 'the path cannot hold ${{ … }}; each attempt has its own folder, so write a fixed one'
  if (type === 'Model' && /^(models|runs):\//.test(path))
    return isSet(step['mlflow'])
      ? null
      : "this is the URI of an MLflow model; name its server's connection in mlflow"
  const file = path.replace(/\/$/, '')
  const fault = bundlePathFault(file)
  if (fault !== null) return `the path ${fault}`
  if (type === 'Table' && !/\.(csv|tsv|parquet)$/.test(path))
    return 'the path of a table must end with .csv, .tsv or .parquet'
  if (taken.has(file)) return `two ports have the path ${file}; give each its own`
  taken.add(file)
  return null
}
