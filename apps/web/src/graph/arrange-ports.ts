import { shortName } from '../api/algorithm-names.ts'
import { placePort, toCanvas } from './geometry.ts'
import type { GraphData, GraphOperator, GraphPort } from './graph-data.ts'

/** These learn nothing from their rows, so their transform ports are drawn only once they are wired, in a form or in YAML. */
const unfitted = new Set(['derive', 'replace_values', 'trim_text', 'split_column', 'flag_rows'])
export const isUnfitted = (algoName: string): boolean => unfitted.has(shortName(algoName))

/**
 * Marks the optional ports that have no edge, and draws inputs of different types in the order of their sources, so that
 * their edges do not cross. Inputs of one type, such as left and right, keep their order.
 */
export function arrangePorts({ operators, edges }: GraphData): GraphOperator[] {
  const byId = new Map(operators.map((operator) => [operator.id, operator]))
  const usedOutputs = new Set<string>()
  const sourceXs = new Map<string, number>()
  for (const { source, sourcePort, target, targetPort } of edges) {
    const from = byId.get(source)
    if (from === undefined || sourcePort === null) continue
    usedOutputs.add(`${source} ${sourcePort}`)
    sourceXs.set(
      `${target} ${targetPort}`,
      toCanvas(from.at).x + placePort(sourcePort, from.outputs.length).x,
    )
  }
  return operators.map((operator) => {
    const { id, manifest } = operator
    const findSource = ({ index }: GraphPort): number | undefined => sourceXs.get(`${id} ${index}`)
    const inputs = operator.inputs.map((port) => ({
      ...port,
      isSpare: findSource(port) === undefined && manifest?.inputs[port.index]?.required === false,
    }))
    const outputs = operator.outputs.map((port) => ({
      ...port,
      isSpare:
        !usedOutputs.has(`${id} ${port.index}`) && port.types[0] !== 'Table' && port.types[0] !== 'Model',
    }))
    const wiredTypes = new Set(
      inputs.filter((port) => findSource(port) !== undefined).map(({ types }) => types[0]),
    )
    if (wiredTypes.size === inputs.length) inputs.sort((a, b) => (findSource(a) ?? 0) - (findSource(b) ?? 0))
    const isDrawn = ({ isSpare }: GraphPort): boolean =>
      isSpare !== true || !isUnfitted(manifest?.algo_name ?? '')
    return { ...operator, inputs: inputs.filter(isDrawn), outputs: outputs.filter(isDrawn) }
  })
}
