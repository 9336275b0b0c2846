import { platformNameSchema } from '../../names/platform-name.ts'
import type { DocumentPath } from '../document-path.ts'
import type { ProblemList } from '../problem-list.ts'
import { checkSchema } from '../schema-problems.ts'
import type { YamlMapping } from '../yaml/yaml-tree.ts'

/**
 * The compute platform that an operator names. With any executor but `dc` the key is a warning and no error, since
 * documents may use it for purposes of their own.
 */
export function readPlatform(
  details: YamlMapping,
  path: DocumentPath,
  executor: string,
  problems: ProblemList,
): string | null {
  const value = details.entries.get('platform')?.node.value ?? null
  if (value === null || executor === '') return null
  const keyPath = [...path, 'platform']
  if (executor === 'dc') return checkSchema(platformNameSchema, value, keyPath, problems)
  const message = `platform is ignored: it needs executor: dc, and this operator runs on ${executor}`
  problems.add({ code: 'ignored_key', message, path: keyPath, atKey: true })
  return null
}
