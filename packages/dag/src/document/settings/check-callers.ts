import { readCallers } from '@celeriac/core'
import type { ProblemList } from '../problems/problem-list.ts'
import type { YamlMapping } from '../yaml/yaml-tree.ts'

export function checkCallers(document: YamlMapping, problems: ProblemList): void {
  const value = document.entries.get('callers')?.node.value ?? []
  if ((Array.isArray(value) && value.length === 0) || readCallers(value) !== null) return
  const message = 'callers must list teams, as in [growth] or { teams: [growth], dags: [weekly] }'
  problems.add({ code: 'invalid_value', message, path: ['callers'], atKey: true })
}
