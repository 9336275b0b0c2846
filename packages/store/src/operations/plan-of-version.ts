import type { DagPlan } from '@celeriac/core'
import type { Database, Statement } from '../database.ts'
import { PlanCache } from '../plan-cache.ts'

const statement: Statement = {
  name: 'find_plan',
  text: 'select plan from dag_versions where dag_id = $1 and version = $2',
}

const caches = new WeakMap<Database, PlanCache>()

/** Reads the plan of a DAG version. A run names that version, so it exists. */
export function planOfVersion(database: Database, dagId: string, version: number): Promise<DagPlan> {
  const plans = caches.get(database) ?? new PlanCache()
  caches.set(database, plans)
  return plans.get(dagId, version, async () => {
    const [found] = await database.call<{ plan: DagPlan }>(statement, [dagId, version])
    if (found === undefined) throw new Error('a run has no DAG version')
    return found.plan
  })
}
