/** A Python step is the one algorithm whose ports and parameters are declared by each operator. */
import { isMapping, type DagPlan, type JsonObject, type JsonValue } from '@celeriac/core'
import { type AlgorithmManifest, portTypes } from '../manifest/manifest.ts'
import { describeInvocation } from './script-step.ts'
import { describeGrant } from './step-connections.ts'

export const pythonStepAlgorithm = 'algo_local_python'

/** Takes the name as a document writes it, for callers that have no catalog. */
export const isPythonStep = (algoName: string | null): boolean =>
  algoName === 'python' || algoName === pythonStepAlgorithm

const sparkPythonAlgorithm = 'algo_dc_python'

/** Takes the name as a document writes it. */
export const isSparkPython = (algoName: string | null): boolean =>
  algoName === 'spark_python' || algoName === sparkPythonAlgorithm

export const commandAlgorithm = 'algo_local_command'

/** Whether an operator falls under the rules for submitted code. Without a bundle, only the workers' settings govern Spark's Python and commands. */
export const submitsCode = (algoName: string | undefined, params: JsonObject): boolean =>
  algoName === pythonStepAlgorithm ||
  ((algoName === sparkPythonAlgorithm || algoName === commandAlgorithm) &&
    (params['bundle'] ?? null) !== null)

/** These parameters decide which code runs. Changing one of them submits code. */
export const codeParams = ['code', 'file', 'bundle', 'function', 'requirements'] as const

/** The containers for a table: the `as` of an input port. The first is the default. */
export const tableContainers = ['pandas', 'series', 'numpy', 'polars', 'polars_lazy', 'polars_series']

export const listOrNull = (value: JsonValue | undefined): readonly JsonValue[] | null =>
  Array.isArray(value) ? value : null

/** Reads a port as far as possible, so that a mistake in it does not make every edge a problem too. */
function readPort(written: JsonValue, index: number) {
  const port: JsonObject = isMapping(written) ? written : { name: written }
  const name = typeof port['name'] === 'string' ? port['name'] : String(index)
  const type = portTypes.find((known) => known === port['type']) ?? 'Table'
  return { index, name, cn_name: name, type, required: port['required'] !== false }
}

/** The manifest as it applies to one operator: a Python step has the ports, title and description that it declares. */
export function manifestForOperator(manifest: AlgorithmManifest, params: JsonObject): AlgorithmManifest {
  if (manifest.algo_name !== pythonStepAlgorithm) return manifest
  const inputs = listOrNull(params['inputs'])?.map(readPort)
  const outputs = listOrNull(params['outputs'])?.map(readPort)
  const { title, description }: JsonObject = isMapping(params['schema']) ? params['schema'] : {}
  return {
    ...manifest,
    ...(typeof title === 'string' && title !== '' && { en_name: title, cn_name: title }),
    ...(typeof description === 'string' && { description, cn_description: description }),
    inputs: inputs?.map((port) => ({ ...port, type: [port.type], multiple: false })) ?? manifest.inputs,
    outputs: outputs?.map(({ required: _required, ...port }) => port) ?? manifest.outputs,
  }
}

/** The code of each Python step of a plan with its connections, by operator id. Two steps run the same code if their texts are equal. */
export const listStepCode = ({ operators }: Pick<DagPlan, 'operators'>): ReadonlyMap<string, string> =>
  new Map(
    operators
      .filter(({ algoName, params }) => submitsCode(algoName, params))
      .map(({ id, params }) => [
        id,
        JSON.stringify([
          ...codeParams.map((name) => params[name] ?? null),
          describeGrant(params),
          ...describeInvocation(params),
          // The files of a command get the secrets of its connection.
          params['connection'] ?? null,
        ]),
      ]),
  )
