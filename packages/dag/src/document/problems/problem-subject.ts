import { type DocumentPath, valueAt } from './document-path.ts'
import type { ProblemSubject } from './problem.ts'

/** A longer text names nothing, and would be repeated in every problem. */
const isName = (value: unknown): value is string => typeof value === 'string' && value.length <= 200

/** The operator, and the parameter, setting or port of it, that a place in a document belongs to. */
export function subjectAt(path: DocumentPath, document: unknown): ProblemSubject {
  const [top, section, id, part, name, inner] = path
  if (top !== 'dag' || id === undefined) return {}
  if (section === 'operator_list') {
    const listed = typeof id === 'number' ? valueAt(document, path.slice(0, 3)) : id
    return isName(listed) ? { operator_id: listed } : {}
  }
  if (!isName(id)) return {}
  if (section === 'operator_rels')
    return typeof part === 'number' ? subjectOfEdge(id, path, document) : { operator_id: id }
  if (section !== 'operator_details') return {}
  const key = typeof inner === 'number' ? String(inner) : inner
  if (part === 'params')
    return { operator_id: id, ...(isName(name) && { parameter: name, ...(isName(key) && { key }) }) }
  return { operator_id: id, ...(isName(part) && { setting: part }) }
}

/** An edge belongs to its target, unless the fault is in its output or there is no such target. */
function subjectOfEdge(source: string, path: DocumentPath, document: unknown): ProblemSubject {
  const edge = valueAt(document, path.slice(0, 4))
  const key = path[4]
  const portAt = (side: 'input' | 'output'): ProblemSubject => {
    const index = valueAt(edge, path.slice(4)) ?? 0
    return typeof index === 'number' && Number.isSafeInteger(index) ? { port: { side, index } } : {}
  }
  if (key === 'source_index') return { operator_id: source, ...portAt('output') }
  const target = typeof edge === 'string' ? edge : valueAt(edge, ['target'])
  if (!isName(target) || valueAt(document, ['dag', 'operator_details', target]) === undefined)
    return { operator_id: source }
  return { operator_id: target, ...(key === 'target_index' && portAt('input')) }
}
