import { show } from '../../values/show-value.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { YamlMapping } from '../yaml/yaml-tree.ts'

const mostProperties = 100
const longestText = 1_000

/** Reads an operator's Spark properties, sorted by name, or returns null if it has none. The worker decides which are allowed. */
export function readConf(
  details: YamlMapping,
  operatorPath: DocumentPath,
  executor: string,
  problems: ProblemList,
): Readonly<Record<string, string>> | null {
  const node = details.entries.get('conf')?.node
  if (node === undefined || node.value === null) return null
  const path = [...operatorPath, 'conf']
  const refuse = (at: DocumentPath, why: string): null => {
    const message = `${String(at.at(-1)).slice(0, 80)}: ${why}`
    problems.add({ code: 'invalid_value', message, path: at, atKey: true })
    return null
  }
  // An unknown algorithm has no executor, and has been reported.
  if (executor === '') return null
  if (executor !== 'dc') return refuse(path, 'it holds Spark properties, and needs executor: dc')
  if (node.kind !== 'mapping' || node.entries.size > mostProperties)
    return refuse(
      path,
      `it must be a mapping of at most ${mostProperties} properties, such as { spark.sql.shuffle.partitions: 64 }`,
    )
  const conf: Record<string, string> = {}
  for (const name of [...node.entries.keys()].toSorted()) {
    const value = node.value[name] ?? null
    if (typeof value === 'object') {
      refuse([...path, name], `it must be a text, a number or a boolean; got ${show(value)}`)
      continue
    }
    const fault = findFault(name, String(value))
    if (fault === null) conf[name] = String(value)
    else refuse([...path, name], fault)
  }
  return Object.keys(conf).length === 0 ? null : conf
}

function findFault(name: string, text: string): string | null {
  if (!/^spark(\.[\w-]+)+$/.test(name) || name.length > longestText)
    return 'write the whole name of a Spark property, such as spark.sql.shuffle.partitions'
  if (text.length > longestText || /\p{Cc}/u.test(text))
    return `it must be one line of at most ${longestText} characters`
  return text.includes('${{') ? 'conf takes no references' : null
}
