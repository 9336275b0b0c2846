import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { YamlMapping, YamlNode } from '../yaml/yaml-tree.ts'

export interface DagSetting {
  readonly node: YamlNode
  readonly path: DocumentPath
}

/** The values of a key at the top and below `dag`. Null counts as absent. */
export const listSettings = (key: string, document: YamlMapping, dag?: YamlMapping): DagSetting[] =>
  [document, dag].flatMap((mapping) => {
    const node = mapping?.entries.get(key)?.node
    return node === undefined || node.value === null
      ? []
      : [{ node, path: mapping === dag ? ['dag', key] : [key] }]
  })

/** Finds a setting of the whole DAG, which may stand at the top or below `dag`. Null counts as absent. */
export function findSetting(
  key: string,
  document: YamlMapping,
  dag: YamlMapping,
  problems: ProblemList,
): DagSetting | undefined {
  const [first, second] = listSettings(key, document, dag)
  if (
    second !== undefined &&
    (key === 'schedule' || JSON.stringify(second.node.value) !== JSON.stringify(first?.node.value))
  ) {
    const message = `the document has ${key} twice, at the top and under dag; keep one`
    problems.add({ code: 'duplicate_key', message, path: second.path, atKey: true })
  }
  return first
}
