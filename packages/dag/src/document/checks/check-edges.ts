import { show, typeNameOf } from '../../values/show-value.ts'
import { checkKeys, dependencyKeys, edgeKeys } from '../document-keys.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { DagLimits } from '../limits.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { asMapping, type DagShape } from '../read-shape.ts'
import { converted } from '../problems/schema-problems.ts'
import { tooManyEdges } from '../yaml/count-parts.ts'
import type { YamlMapping, YamlNode } from '../yaml/yaml-tree.ts'
import { type CheckedEdge, type CheckedEdges, type CheckedOperator, isPortless } from './operator.ts'
import { listOf, shortEdgePorts } from './ports.ts'

/** Reads `dag.operator_rels`, who feeds whom by which ports, and `depends_on` of the operators: who only comes first. */
export function checkEdges(
  shape: DagShape,
  operators: ReadonlyMap<string, CheckedOperator>,
  limits: DagLimits,
  problems: ProblemList,
): CheckedEdges {
  const reader = new EdgeReader(operators, limits, problems)
  for (const [source, { node }] of shape.rels) reader.readRelations(source, node)
  for (const [id, { node }] of shape.details) {
    if (node.kind !== 'mapping') continue
    for (const key of dependencyKeys) {
      const dependencies = node.entries.get(key)?.node
      if (dependencies !== undefined) reader.readDependencies(id, key, dependencies)
    }
  }
  return reader
}

/** What an edge says of itself. */
interface EdgeTerms {
  /** Null: it names no ports. */
  readonly ports: readonly [from: number, to: number] | null
  readonly isOrder: boolean
}

interface FoundOperator {
  readonly operator: CheckedOperator | null
  /** What was probably meant, when there is no such operator. */
  readonly probably: CheckedOperator | null
}

class EdgeReader implements CheckedEdges {
  readonly edges: CheckedEdge[] = []
  readonly spokenFor = new Map<CheckedOperator, Set<number>>()
  readonly #operators: ReadonlyMap<string, CheckedOperator>
  readonly #ids: ReadonlySet<string>
  readonly #limits: DagLimits
  readonly #problems: ProblemList
  #count = 0

  constructor(operators: ReadonlyMap<string, CheckedOperator>, limits: DagLimits, problems: ProblemList) {
    this.#operators = operators
    this.#ids = new Set(operators.keys())
    this.#limits = limits
    this.#problems = problems
  }

  readRelations(source: string, node: YamlNode): void {
    if (this.#isOver) return
    const path = ['dag', 'operator_rels', source]
    const { operator: from } = this.#operatorOf(source, path, true)
    for (const [position, item] of this.#relationsOf(node, path).entries()) {
      const itemPath = [...path, position]
      if (!this.#isCounted(itemPath)) return
      this.#edge(from, item, itemPath)
    }
  }

  readDependencies(id: string, key: string, node: YamlNode): void {
    const to = { operator: this.#operators.get(id) ?? null, probably: null }
    const path = ['dag', 'operator_details', id, key]
    const items: readonly (readonly [YamlNode, DocumentPath])[] =
      node.kind === 'sequence' ? node.items.map((item, at) => [item, [...path, at]]) : [[node, path]]
    for (const [{ value }, itemPath] of items) {
      if (value === null) continue
      if (!this.#isCounted(itemPath)) return
      if (typeof value === 'string') {
        const { operator: from } = this.#operatorOf(value, itemPath)
        this.#connect(from, to, { ports: null, isOrder: true }, itemPath)
        continue
      }
      const message = `${key} must list operator ids, got ${typeNameOf(value)} ${show(value)}`
      this.#problems.add({ code: 'wrong_type', message, path: itemPath })
    }
  }

  get #isOver(): boolean {
    return this.#count > this.#limits.edges || this.#problems.isFull
  }

  /** False: reading on serves nobody. */
  #isCounted(path: DocumentPath): boolean {
    this.#count += 1
    if (this.#count === this.#limits.edges + 1)
      this.#problems.add({ code: 'too_many_edges', message: tooManyEdges(this.#limits), path })
    return !this.#isOver
  }

  #relationsOf(node: YamlNode, path: DocumentPath): readonly YamlNode[] {
    if (node.kind === 'sequence') return node.items
    if (node.value === null) return []
    const message = `the edges of an operator must be a list of ids or of {target, source_index, target_index}, got ${typeNameOf(node.value)} ${show(node.value)}`
    this.#problems.add({ code: 'wrong_type', message, path })
    return node.kind === 'mapping' ? [node] : []
  }

  #edge(from: CheckedOperator | null, node: YamlNode, path: DocumentPath): void {
    if (typeof node.value === 'string') {
      this.#shortEdge(from, this.#operatorOf(node.value, path), path)
      return
    }
    const mapping = asMapping(node, path, 'an edge', this.#problems)
    if (mapping === null) return
    checkKeys(mapping, path, edgeKeys, this.#problems)
    const isOrder = this.#isOrder(mapping, path)
    const fromPort = this.#port(mapping, 'source_index', path)
    const toPort = this.#port(mapping, 'target_index', path)
    const to = this.#target(mapping, path)
    if (to.operator !== null && from !== null && fromPort !== null && toPort !== null) {
      const isBare = valueAt(mapping, 'source_index') === null && valueAt(mapping, 'target_index') === null
      this.#connect(from, to, { ports: isBare ? null : [fromPort, toPort], isOrder }, path)
      return
    }
    this.#speakFor(to, toPort)
  }

  #shortEdge(from: CheckedOperator | null, to: FoundOperator, path: DocumentPath): void {
    const target = to.operator
    if (from === null || target === null) {
      this.#speakFor(to, null)
      return
    }
    const [outputs, inputs] = [from.manifest?.outputs ?? [], target.manifest?.inputs ?? []]
    const pairs = shortEdgePorts({ outputs }, { inputs })
    const [pair] = pairs
    if (pair !== undefined && pairs.length === 1) {
      this.#connect(from, to, { ports: [pair.output.index, pair.input.index], isOrder: false }, path)
      return
    }
    // Whatever its ports are, the edge says what comes first, and may close a circle.
    this.#connect(from, to, { ports: null, isOrder: true }, path)
    if (from.manifest === null && from.kind !== 'task') this.#speakFor(to, null)
    if (outputs.length === 0 || inputs.length === 0) return
    this.#speakFor(to, null)
    const choices = pairs.map(
      ({ output, input }) =>
        `{ target: ${show(target.id)}, source_index: ${output.index}, target_index: ${input.index} } (${output.name} to ${input.name})`,
    )
    const message =
      pair === undefined
        ? `no output of ${show(from.id)} has the type of an input of ${show(target.id)}; outputs: ${listOf(outputs)}; inputs: ${listOf(inputs)}; to set only the order, write { target: ${show(target.id)}, order: true }`
        : `${show(from.id)} can feed ${show(target.id)} in ${pairs.length} ways; write ${choices.join(' or ')}`
    this.#problems.add({ code: 'unclear_edge', message, path })
  }

  /** The input is not unwired: its edge is broken, and that is reported already. Without a port it may be any input. */
  #speakFor(to: FoundOperator, toPort: number | null): void {
    const meant = to.operator ?? to.probably
    if (meant === null) return
    const ports = this.spokenFor.get(meant) ?? new Set()
    if (toPort !== null) ports.add(toPort)
    else for (const port of meant.manifest?.inputs ?? []) ports.add(port.index)
    this.spokenFor.set(meant, ports)
  }

  /** Ports that are left out are 0, unless an end has none: then the edge can only say what comes first. */
  #connect(
    from: CheckedOperator | null,
    { operator: to }: FoundOperator,
    { ports, isOrder }: EdgeTerms,
    path: DocumentPath,
  ): void {
    if (from === null || to === null) return
    const [fromPort, toPort] = ports ?? [0, 0]
    const hasNoPorts = from.manifest?.outputs.length === 0 || to.manifest?.inputs.length === 0
    this.edges.push({
      from,
      fromPort,
      to,
      toPort,
      path,
      isBare: ports === null,
      isOrder:
        isOrder || isPortless(from, 'outputs') || isPortless(to, 'inputs') || (ports === null && hasNoPorts),
    })
  }

  #target(mapping: YamlMapping, path: DocumentPath): FoundOperator {
    const value = valueAt(mapping, 'target')
    const targetPath = [...path, 'target']
    if (value === null) {
      const message = 'the edge has no target: the id of the operator that it leads to'
      this.#problems.add({ code: 'missing_target', message, path: targetPath })
      return { operator: null, probably: null }
    }
    if (typeof value === 'string') return this.#operatorOf(value, targetPath)
    const message = `target must be an operator id, got ${typeNameOf(value)} ${show(value)}`
    const suggestion = converted(value, 'string')
    this.#problems.add({ code: 'wrong_type', message, path: targetPath, suggestion })
    return { operator: null, probably: this.#operators.get(JSON.stringify(value)) ?? null }
  }

  #operatorOf(id: string, path: DocumentPath, atKey = false): FoundOperator {
    const operator = this.#operators.get(id)
    if (operator !== undefined) return { operator, probably: null }
    const suggestion = this.#problems.nearest(id, this.#ids)
    const hint = suggestion === undefined ? 'it is not in operator_details' : `did you mean ${suggestion}?`
    const message = `there is no operator ${show(id)}; ${hint}`
    this.#problems.add({ code: 'unknown_operator', message, path, atKey, suggestion })
    return { operator: null, probably: this.#operators.get(suggestion ?? '') ?? null }
  }

  #isOrder(mapping: YamlMapping, path: DocumentPath): boolean {
    const value = valueAt(mapping, 'order') ?? false
    if (typeof value === 'boolean') return value
    const message = `order must be true or false, got ${typeNameOf(value)} ${show(value)}`
    this.#problems.add({ code: 'wrong_type', message, path: [...path, 'order'] })
    return false
  }

  #port(mapping: YamlMapping, key: 'source_index' | 'target_index', path: DocumentPath): number | null {
    const value = valueAt(mapping, key) ?? 0
    if (typeof value === 'number' && Number.isInteger(value)) return value
    const message = `${key} must be a port number, got ${typeNameOf(value)} ${show(value)}`
    const suggestion = converted(value, 'int')
    this.#problems.add({ code: 'wrong_type', message, path: [...path, key], suggestion })
    return null
  }
}

const valueAt = (mapping: YamlMapping, key: string) => mapping.entries.get(key)?.node.value ?? null
