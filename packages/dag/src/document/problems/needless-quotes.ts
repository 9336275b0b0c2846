import type { YamlNode } from '../yaml/yaml-tree.ts'
import { formatPath, type DocumentPath } from './document-path.ts'
import type { Problem } from './problem.ts'

const numberOrBoolean = /^(?:[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|true|false)$/i

/**
 * Adds "remove the quotes" to the problems that this would solve. It checks the document again without them, so the
 * advice covers every key, and is never given for a value that would still be wrong.
 */
export function adviseOnQuotes(
  problems: readonly Problem[],
  { text, root }: { readonly text: string; readonly root: YamlNode },
  paths: readonly DocumentPath[],
  check: (text: string) => readonly Problem[],
): readonly Problem[] {
  const distinct = new Map(paths.map((path) => [formatPath(path), path]))
  const quotes = new Map([...distinct].map(([name, path]) => [name, findQuotes(text, root, path)]))
  const offsets = new Set([...quotes.values()].flat())
  if (offsets.size === 0) return problems
  const left = check(text.replaceAll(/["']/g, (quote, at: number) => (offsets.has(at) ? ' ' : quote)))
  // A new error, or a list that was cut, may only hide the old problems.
  const hidesOthers = ({ code, severity, path }: Problem): boolean =>
    code === 'too_many_problems' || (severity === 'error' && !problems.some((old) => old.path === path))
  if (left.some(hidesOthers)) return problems
  return problems.map((problem) =>
    quotes.get(problem.path)?.length && !left.some(({ path }) => path === problem.path)
      ? { ...problem, message: `${problem.message}; remove the quotes` }
      : problem,
  )
}

/** The offsets of the quotes around numbers and booleans at `path`, or directly below it. */
function findQuotes(text: string, root: YamlNode, path: DocumentPath): number[] {
  let node: YamlNode | undefined = root
  for (const step of path)
    if (node?.kind === 'sequence') node = node.items[Number(step)]
    else node = node?.kind === 'mapping' ? node.entries.get(String(step))?.node : undefined
  if (node === undefined) return []
  const nodes = node.kind === 'mapping' ? [...node.entries.values()].map((entry) => entry.node) : [node]
  return (node.kind === 'sequence' ? node.items : nodes).flatMap(({ value, at }) =>
    typeof value === 'string' &&
    numberOrBoolean.test(value) &&
    [`"${value}"`, `'${value}'`].some((quoted) => text.startsWith(quoted, at))
      ? [at, at + value.length + 1]
      : [],
  )
}
