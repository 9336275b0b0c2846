/** Reads the settings that operators get unless they have their own. */
import type { Resources } from '@celeriac/core'
import { readOperatorSettings } from '../checks/operator-settings.ts'
import { readResources } from '../checks/read-resources.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import { ProblemList } from '../problems/problem-list.ts'
import { present, type YamlEntry, type YamlMapping } from '../yaml/yaml-tree.ts'
import type { DagSetting } from './dag-setting.ts'

export interface OperatorDefaults {
  /** The valid ones of `retries`, `retry_delay` and `timeout`. */
  readonly entries: ReadonlyMap<string, YamlEntry>
  readonly resources: Resources | null
}

const settingKeys = ['retries', 'retry_delay', 'timeout']

/** Null: there are no defaults. */
export function readOperatorDefaults(
  setting: DagSetting | undefined,
  problems: ProblemList,
): OperatorDefaults | null {
  const refuse = (path: DocumentPath, why: string): null => {
    problems.add({ code: 'invalid_value', message: `${path.at(-1)}: ${why}`, path, atKey: true })
    return null
  }
  if (setting === undefined) return null
  const { node, path } = setting
  if (node.kind !== 'mapping') return refuse(path, 'it must be a mapping such as { retries: 2, timeout: 1h }')
  if (node.outer < node.start && !node.isAlias)
    return refuse(
      path,
      'it applies to all operators, so remove its anchor; to merge it into some, name the key x-defaults',
    )
  const entries = new Map<string, YamlEntry>()
  for (const [key, entry] of node.entries) {
    if (key === 'resources' || key.startsWith('x-') || entry.node.value === null) continue
    const fault = findFault(node, entry)
    if (fault === undefined) entries.set(key, entry)
    else refuse([...path, key], fault)
  }
  const resources = readResources(node, path, 'local', problems)
  return entries.size === 0 && resources === null ? null : { entries, resources }
}

function findFault(defaults: YamlMapping, entry: YamlEntry): string | undefined {
  if (['cache', 'pool', 'priority'].includes(entry.name)) return 'write it at the top of the document'
  if (!settingKeys.includes(entry.name))
    return `operator_defaults has ${settingKeys.join(', ')} and resources`
  const faults = new ProblemList('', 10)
  readOperatorSettings({ ...defaults, entries: new Map([[entry.name, entry]]) }, [], faults, null)
  return faults.toProblems()[0]?.message
}

/** The operator's keys, and the defaults that it does not replace. */
export function withDefaults(details: YamlMapping, defaults: OperatorDefaults | null): YamlMapping {
  if (defaults === null) return details
  const inherited = new Map(defaults.entries)
  // The delay has two spellings. The operator's own takes precedence in either.
  const [own, usual] = [present(details, 'retries'), inherited.get('retries')?.node]
  if (own?.kind === 'mapping' && (present(own, 'backoff') ?? present(own, 'backoff_max')))
    inherited.delete('retry_delay')
  const count = usual?.kind === 'mapping' ? usual.entries.get('max') : undefined
  if (count !== undefined && present(details, 'retry_delay')) inherited.set('retries', count)
  const written = [...details.entries].filter(([, { node }]) => node.value !== null)
  return { ...details, entries: new Map([...inherited, ...written]) }
}
