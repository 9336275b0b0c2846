/** Finds the operators that name a file in a document's text, and edits their params without touching anything else. */
import type { ProblemView } from '@celeriac/contracts'
import {
  defaultDagLimits,
  isPythonStep,
  isSparkPython,
  ProblemList,
  readYaml,
  type YamlEntry,
  type YamlMapping,
  type YamlNode,
} from '@celeriac/dag'

export interface WrittenStep {
  readonly id: string
  readonly algoName: string | null
  readonly params: YamlMapping
  /** The parameter that holds `file`. */
  readonly fileKey: string
  readonly file: string | null
  readonly bundle: string | null
  readonly fileAt: ReturnType<ProblemList['locate']>
}

export interface TextEdit {
  readonly start: number
  readonly end: number
  readonly text: string
}

const below = (node: YamlNode | null | undefined, key: string): YamlNode | undefined =>
  node?.kind === 'mapping' ? node.entries.get(key)?.node : undefined
const textOf = (node: YamlNode | undefined): string | null =>
  typeof node?.value === 'string' ? node.value : null

/** The operators with a bundle: Python steps, and commands with a folder. An absolute path or a URI names a file on the cluster. */
export const findSteps = (text: string): WrittenStep[] => [
  ...findOperators(text).filter(
    ({ algoName, file }) => isPythonStep(algoName) || (isSparkPython(algoName) && !/^\/|:/.test(file ?? '')),
  ),
  ...(text.includes('folder') ? findOperators(text, 'folder') : []).filter(({ algoName }) =>
    /^(?:algo_local_)?command$/.test(algoName ?? ''),
  ),
]

/** A text that is not YAML has no operators. The validation says what is wrong with it. */
export function findOperators(text: string, fileKey = 'file'): WrittenStep[] {
  const problems = new ProblemList(text, defaultDagLimits.problems)
  const root = readYaml(text, defaultDagLimits, problems)
  const details = below(below(root, 'dag'), 'operator_details')
  if (root === null || details?.kind !== 'mapping') return []
  problems.locateIn(root)
  return [...details.entries].flatMap(([id, { node }]) => {
    const holder = below(node, 'command')?.kind === 'mapping' ? 'command' : 'params'
    const params = below(node, holder)
    const algoName = holder === 'command' ? holder : textOf(below(node, 'algo_name'))
    const file = textOf(below(params, fileKey))
    if ((file === null && !isPythonStep(algoName) && !isSparkPython(algoName)) || params?.kind !== 'mapping')
      return []
    const fileAt = problems.locate(['dag', 'operator_details', id, holder, fileKey])
    return [{ id, algoName, params, fileKey, file, bundle: textOf(below(params, 'bundle')), fileAt }]
  })
}

/** The mapping in which a key is written. It is another one if `<<` brings the key in. */
function findWritten(node: YamlNode, key: string): { holder: YamlMapping; entry: YamlEntry } | undefined {
  if (node.kind === 'scalar') return undefined
  const entry = node.kind === 'mapping' ? node.written.get(key) : undefined
  if (node.kind === 'mapping' && entry !== undefined) return { holder: node, entry }
  const merged = node.kind === 'mapping' ? node.merges.map((each) => each.node) : node.items
  return merged.map((each) => findWritten(each, key)).find((found) => found !== undefined)
}

/** Only a scalar records where it ends. */
export function findEnd(node: YamlNode, text: string): number {
  if (node.kind === 'scalar') return node.end
  const last = node.kind === 'mapping' ? [...node.written.values()].at(-1)?.node : node.items.at(-1)
  const end = last === undefined ? node.start : findEnd(last, text)
  return node.isFlow ? text.indexOf(node.kind === 'mapping' ? '}' : ']', end) + 1 : end
}

const lineStartOf = (text: string, offset: number): number => text.lastIndexOf('\n', offset - 1) + 1

/** Writes `key` before `file`, and `file` in its normal form. */
export function writeBeforeFile(
  text: string,
  step: WrittenStep,
  file: string,
  key: string,
  value: string,
): TextEdit[] {
  const found = findWritten(step.params, step.fileKey)
  if (found === undefined) return []
  const { keyStart, node } = found.entry
  const pair = `${text[keyStart] === '"' ? `"${key}"` : key}: ${JSON.stringify(value)}`
  const renamed = file === step.file ? [] : [{ start: node.start, end: node.end, text: JSON.stringify(file) }]
  const unset = found.holder.written.get(key)
  if (unset !== undefined) {
    const end = Math.max(unset.node.end, text.indexOf(':', unset.keyEnd) + 1)
    return [{ start: unset.keyStart, end, text: pair }, ...renamed]
  }
  const indent = ' '.repeat(keyStart - lineStartOf(text, keyStart))
  const separator = found.holder.isFlow ? ', ' : `${text.includes('\r\n') ? '\r\n' : '\n'}${indent}`
  return [{ start: keyStart, end: keyStart, text: pair + separator }, ...renamed]
}

/** Removes `bundle`. Returns null if other steps may share it through an anchor of its own or a merge. */
export function unpinBundle(text: string, { params, fileKey }: WrittenStep): TextEdit | null {
  const found = findWritten(params, 'bundle')
  if (found === undefined || found.entry.node.outer < found.entry.node.start) return null
  if (found.holder.written !== findWritten(params, fileKey)?.holder.written) return null
  const [start, { end }] = [found.entry.keyStart, found.entry.node]
  const after = (found.holder.isFlow ? /^\s*,\s*/ : /^[^\n]*\n?/).exec(text.slice(end))?.[0]
  if (after === undefined) return { start: text.lastIndexOf(',', start), end, text: '' }
  return { start: found.holder.isFlow ? start : lineStartOf(text, start), end: end + after.length, text: '' }
}

/** Steps that share their parameters through an anchor ask for the same edit. */
const inOrder = (edits: readonly TextEdit[]): TextEdit[] =>
  [...new Map(edits.map((edit) => [edit.start, edit])).values()].toSorted((a, b) => a.start - b.start)

export const applyEdits = (text: string, edits: readonly TextEdit[]): string =>
  inOrder(edits).reduceRight((now, edit) => now.slice(0, edit.start) + edit.text + now.slice(edit.end), text)

/** Moves problems from the edited text to their places in the original. */
export function moveProblems(
  problems: readonly ProblemView[],
  original: string,
  edits: readonly TextEdit[],
): ProblemView[] {
  const lines = applyEdits(original, edits).split('\n')
  const ordered = inOrder(edits)
  return problems.map((problem) => {
    if (problem.line === null) return problem
    let offset = lines
      .slice(0, problem.line - 1)
      .reduce((sum, line) => sum + line.length + 1, (problem.column ?? 1) - 1)
    for (const { start, end, text } of ordered)
      if (offset > start) offset = Math.max(start, offset - text.length + end - start)
    const before = original.slice(0, offset).split('\n')
    return { ...problem, line: before.length, column: (before.at(-1) ?? '').length + 1 }
  })
}
