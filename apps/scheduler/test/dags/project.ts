import { createClient } from '@celeriac/client'
import type { Installation } from '../starts/installation.ts'

export const yearly = "schedule: '0 2 1 1 *'"
export const follows = (dag: string) => `schedule: { after: [{ dag: ${dag} }] }`
export const calls = (dag: string, parameters = '{}') => `{ run: { dag: ${dag}, parameters: ${parameters} } }`
export const takes = (name: string) => `parameters: { ${name}: { type: integer, default: 1 } }`

/** `top` is on line 2, and the only operator, which has the DAG's name, on line 5. */
export const fileOf = (name: string, top = '', operator = '{ algo_name: pass_through }') => ({
  file: `dags/${name}.yaml`,
  source: `name: ${name}\n${top}\ndag:\n  operator_details:\n    ${name}: ${operator}\n`,
})
export type File = ReturnType<typeof fileOf>

export const clientOf = (site: Installation) => createClient(site.access)

/** Everything that an apply may change, read with other routes than the one under test. */
export async function readState(site: Installation) {
  const dags = [
    ...(await site.call('GET', 'dags?limit=200')).items,
    ...(await site.call('GET', 'dags?limit=200&archived=true')).items,
  ]
  for (const dag of dags) dag.versions = (await site.call('GET', `dags/${dag.id}/versions`)).items
  return { dags, schedules: (await site.call('GET', 'schedules?limit=200')).items }
}
