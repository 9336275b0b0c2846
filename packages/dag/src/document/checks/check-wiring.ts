import type { PlanInput } from '@celeriac/core'
import type { InputPort, OutputPort } from '../../manifest/manifest.ts'
import { objectEdgeFault } from '../../steps/object-edges.ts'
import { show } from '../../values/show-value.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { type CheckedEdge, type CheckedEdges, type CheckedOperator, isPortless } from './operator.ts'
import { portFit, listOf, nameOf } from './ports.ts'

/**
 * Checks the edges against the ports of the manifests, and that every required input has an edge. The result has the
 * inputs of each operator, by port. An edge that only says what comes first is no input: it carries nothing.
 */
export function checkWiring(
  operators: ReadonlyMap<string, CheckedOperator>,
  { edges, spokenFor }: CheckedEdges,
  problems: ProblemList,
): ReadonlyMap<CheckedOperator, readonly PlanInput[]> {
  const wired = new Map<CheckedOperator, Map<number, CheckedEdge[]>>()
  for (const edge of edges) {
    if (problems.isFull) break
    checkPorts(edge, problems)
    if (edge.isOrder) continue
    const ports = wired.get(edge.to) ?? new Map<number, CheckedEdge[]>()
    const atPort = ports.get(edge.toPort) ?? []
    atPort.push(edge)
    ports.set(edge.toPort, atPort)
    wired.set(edge.to, ports)
    if (atPort.length > 1) checkOccupied(edge, atPort[0] ?? edge, problems)
  }
  const inputs = new Map<CheckedOperator, readonly PlanInput[]>()
  for (const operator of operators.values()) {
    const ports = wired.get(operator)
    // The edges of an operator that is not listed probably name it as it should be listed.
    if (operator.ordinal >= 0) reportUnwired(operator, ports, spokenFor.get(operator), problems)
    if (ports !== undefined) inputs.set(operator, planInputs(ports))
  }
  return inputs
}

function planInputs(ports: ReadonlyMap<number, readonly CheckedEdge[]>): readonly PlanInput[] {
  const inputs: PlanInput[] = []
  for (const [port, edges] of ports)
    for (const { from, fromPort } of edges) inputs.push({ port, from: from.ordinal, fromPort })
  return inputs.length > 1 ? inputs.toSorted((a, b) => a.port - b.port) : inputs
}

const onlyIndex = (ports: readonly { readonly index: number }[]): string | undefined =>
  ports.length === 1 ? String(ports[0]?.index) : undefined

function checkPorts(edge: CheckedEdge, problems: ProblemList): void {
  const { from, to } = edge
  if (edge.isOrder) {
    checkOrderPort(edge, 'source_index', problems)
    checkOrderPort(edge, 'target_index', problems)
    return
  }
  const output = from.manifest?.outputs[edge.fromPort]
  const input = to.manifest?.inputs[edge.toPort]
  if (from.manifest !== null && output === undefined) {
    problems.add({
      code: 'port_out_of_range',
      message: `${from.algoName} has no output ${edge.fromPort}; its outputs: ${listOf(from.manifest.outputs)}${orderHint(from.manifest.outputs)}`,
      path: [...edge.path, 'source_index'],
      suggestion: onlyIndex(from.manifest.outputs),
    })
  }
  if (to.manifest !== null && input === undefined) {
    problems.add({
      code: 'port_out_of_range',
      message: `${to.algoName} has no input ${edge.toPort}; its inputs: ${listOf(to.manifest.inputs)}${orderHint(to.manifest.inputs)}`,
      path: [...edge.path, 'target_index'],
      suggestion: onlyIndex(to.manifest.inputs),
    })
  }
  if (from.forEach !== null && output !== undefined && output.type !== 'Table' && output.type !== 'Files') {
    problems.add({
      code: 'port_type_mismatch',
      message: `${show(from.id)} has a for_each, and only the tables and files of its items can be passed on, not output ${nameOf(output)}; put the operators that need it into a DAG of their own, and repeat that with run${bareHint(edge)}`,
      path: [...edge.path, 'source_index'],
    })
  } else if (output !== undefined && input !== undefined && !fits(from, output, input)) {
    reportMismatch(edge, output, input, problems)
  } else if (output?.type === 'Object') {
    const message = objectEdgeFault(from, to)
    if (message !== null) problems.add({ code: 'port_type_mismatch', message, path: edge.path })
  }
}

/** Without ports at one end, order is all that can have been meant. */
const orderHint = (ports: readonly unknown[]): string =>
  ports.length === 0 ? '; omit both indexes to set only the order' : ''

/** Of edges at one port: one without indexes may have been meant to say only what comes first. */
const bareHint = (...edges: readonly CheckedEdge[]): string =>
  edges.some(({ isBare }) => isBare) ? '; if the edge only sets the order, add order: true' : ''

/** What only orders has no use for a port: 0 stands for none, and another number is taken for a misunderstanding. */
function checkOrderPort(
  edge: CheckedEdge,
  key: 'source_index' | 'target_index',
  problems: ProblemList,
): void {
  if ((key === 'source_index' ? edge.fromPort : edge.toPort) === 0) return
  problems.add({
    code: 'port_out_of_range',
    message: `${describeOrderEdge(edge)} only sets the order; remove ${key}`,
    path: [...edge.path, key],
    suggestion: '0',
  })
}

function describeOrderEdge({ from, to }: CheckedEdge): string {
  const task = [from, to].find(({ kind }) => kind === 'task')
  if (task !== undefined) return `${show(task.id)} is a task, which has no ports: an edge from or to it`
  if (isPortless(from, 'outputs')) return `${show(from.id)} has no outputs: an edge from it`
  return isPortless(to, 'inputs') ? `${show(to.id)} has no inputs: an edge to it` : 'an edge with order: true'
}

const fits = (from: CheckedOperator, output: OutputPort, input: InputPort): boolean =>
  portFit(from.manifest, output, input) !== null

function reportMismatch(
  edge: CheckedEdge,
  output: OutputPort,
  input: InputPort,
  problems: ProblemList,
): void {
  const { from, to } = edge
  const otherInputs = (to.manifest?.inputs ?? []).filter((other) => fits(from, output, other))
  const otherOutputs = (from.manifest?.outputs ?? []).filter((other) => fits(from, other, input))
  const key = otherInputs.length === 0 && otherOutputs.length > 0 ? 'source_index' : 'target_index'
  const others = key === 'source_index' ? otherOutputs : otherInputs
  const hint = others.length === 0 ? '' : `; ${key} ${others.map(nameOf).join(' or ')} would fit`
  problems.add({
    code: 'port_type_mismatch',
    message: `output ${nameOf(output)} of ${show(from.id)} is not compatible with input ${nameOf(input)} of ${show(to.id)}${hint}${bareHint(edge)}`,
    path: [...edge.path, key],
    suggestion: onlyIndex(others),
  })
}

function checkOccupied(edge: CheckedEdge, first: CheckedEdge, problems: ProblemList): void {
  const input = edge.to.manifest?.inputs[edge.toPort]
  if (input === undefined || input.multiple) return
  problems.add({
    code: 'port_occupied',
    message: `input ${nameOf(input)} of ${show(edge.to.id)} already has an edge from ${show(first.from.id)}; it accepts only one${bareHint(edge, first)}`,
    path: [...edge.path, 'target_index'],
    port: { side: 'input', index: input.index },
  })
}

function reportUnwired(
  operator: CheckedOperator,
  wired: ReadonlyMap<number, unknown> | undefined,
  spokenFor: ReadonlySet<number> | undefined,
  problems: ProblemList,
): void {
  for (const input of operator.manifest?.inputs ?? []) {
    if (!input.required || wired?.has(input.index) === true || spokenFor?.has(input.index) === true) continue
    problems.add({
      code: 'input_unwired',
      message: `input ${nameOf(input)} of ${show(operator.id)} needs an edge: add one in operator_rels of the operator that feeds it`,
      path: operator.path,
      atKey: true,
      port: { side: 'input', index: input.index },
    })
  }
}
