import type { AlgorithmManifest, PortType } from '@celeriac/dag'
import { isOnSpark, shortName } from '../api/algorithm-names.ts'
import type { Edge, Operator, Point } from '../document/document.ts'

/** The size of every operator in the coordinates of documents. `geometry.ts` has the size on the canvas. */
export const operatorSize = { width: 184, height: 58 } as const

export interface GraphPort {
  readonly index: number
  readonly name: string
  /** In the language of the page, where the manifest has one. */
  readonly label: string
  /** Optional and without an edge. Its name is shown only while somebody works on the operator. */
  readonly isSpare?: boolean
  readonly types: readonly PortType[]
}

/** An operator as the graph draws it. */
export interface GraphOperator {
  readonly id: string
  readonly title: string
  /** Its other name: that of the document, or of what it does; else its id. */
  readonly subtitle: string
  readonly category: AlgorithmManifest['category'] | 'flow' | 'task' | 'unknown'
  /** The icon and the summary are derived from these, once the operator is in view. */
  readonly written?: Operator
  readonly manifest?: AlgorithmManifest | undefined
  readonly isOnSpark?: boolean
  /** It has a `for_each`. */
  readonly isRepeated?: boolean
  /** Its `when`. */
  readonly condition?: string | undefined
  /** The `ID.NAME` of the values that it takes from other operators. */
  readonly references?: readonly string[]
  readonly at: Point
  readonly inputs: readonly GraphPort[]
  readonly outputs: readonly GraphPort[]
}

export interface GraphData {
  readonly operators: readonly GraphOperator[]
  readonly edges: readonly Edge[]
}

/**
 * What its author calls it, else what it does. Documents from elsewhere carry the Chinese name of the algorithm along: nobody
 * chose it, so pages in other languages translate it.
 */
export function titleOf(
  { id, title, taskName, algoName }: Operator,
  manifest: AlgorithmManifest | undefined,
  nameOf: (manifest: AlgorithmManifest) => string,
): string {
  const own = title === manifest?.cn_name ? null : title
  return own ?? (manifest === undefined ? (taskName ?? algoName ?? id) : nameOf(manifest))
}

export const categoryOf = (
  { taskName, flow }: Operator,
  manifest: AlgorithmManifest | undefined,
): GraphOperator['category'] =>
  taskName !== null ? 'task' : flow !== null ? 'flow' : (manifest?.category ?? 'unknown')

/**
 * Operators with the ports of their manifests. `places` are those of a layout, for operators that the document gives no
 * place; `nameOf` is in the language of the page.
 */
export function graphOperator(
  operator: Operator,
  manifest: AlgorithmManifest | undefined,
  {
    at,
    nameOf,
    isChinese = false,
  }: {
    readonly at: Point
    readonly nameOf: (manifest: AlgorithmManifest) => string
    readonly isChinese?: boolean
  },
): GraphOperator {
  const title = titleOf(operator, manifest, nameOf)
  const { when } = operator.details
  const algorithm = manifest === undefined ? null : nameOf(manifest)
  const others = [operator.title, algorithm].filter((name) => name !== null && name !== title)
  return {
    id: operator.id,
    title,
    subtitle: others[0] ?? operator.id,
    category: categoryOf(operator, manifest),
    written: operator,
    manifest,
    isRepeated: operator.details['for_each'] != null,
    condition: ['string', 'boolean'].includes(typeof when) ? String(when as string | boolean) : undefined,
    references: operator.references,
    isOnSpark: manifest !== undefined && isOnSpark(manifest),
    at: operator.at ?? at,
    inputs: (manifest?.inputs ?? []).map((port) => ({
      index: port.index,
      name: port.name,
      label: labelPort(manifest, port, isChinese),
      types: port.type,
    })),
    outputs: (manifest?.outputs ?? []).map((port) => ({
      index: port.index,
      name: port.name,
      label: labelPort(manifest, port, isChinese),
      types: [port.type],
    })),
  }
}

const splitLabels = new Map([
  ['first', { en: 'training', zh: '训练集' }],
  ['second', { en: 'held out', zh: '留出集' }],
])

/** The name of a port for people. Documents and programs call the outputs of a split `first` and `second`. */
export function labelPort(
  manifest: AlgorithmManifest | undefined,
  port: { readonly name: string; readonly cn_name?: string | undefined },
  isChinese: boolean,
): string {
  // A narrow port would cut off the end of 输入表 t1, which is all that tells it from its neighbours.
  if (port.cn_name?.endsWith(` ${port.name}`) === true) return port.name
  const own = shortName(manifest?.algo_name ?? '') === 'split_data' ? splitLabels.get(port.name) : undefined
  return (isChinese ? (own?.zh ?? port.cn_name) : own?.en) ?? port.name
}
