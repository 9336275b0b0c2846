/**
 * Keeps a deployment from displacing the version of a later run, however either run was started. This adds to the trigger
 * `hold_model_version`, which compares only scheduled and partial runs, and only within one DAG.
 */
import type { DeploymentWrite, HoldReason } from '@celeriac/core'
import type { Database, RunScript } from '../../database.ts'

// A run by hand may store no due time, so a run is also as old as its parent, its original and the run it names to reuse.
const dueAtOf = (runId: string): string => `(
  with recursive origins (id, at) as (
    select ${runId}, null::timestamptz
    union
    select r.* from origins o cross join lateral (
      select coalesce(parent_id, original_id, (selection ->> 'reuse')::uuid),
        coalesce((context ->> 'due_at')::timestamptz, created_at)
      from runs where id = o.id limit 1
    ) r
  )
  select min(at) from origins
)`

const dagOf = (runId: string): string => `(select dag_id from runs where id = ${runId})`

// A new version displaces the previous holder of its alias. Without a champion, it also displaces the newest version,
// but that must not cost it its alias if two DAGs deploy one model side by side.
// Indexes: `model_versions_attempt_key`, `model_changes_of_alias` and primary keys.
const outdated = `
  select d.place from json_to_recordset($1::json) as d (place int, "runId" uuid, ordinal int, attempt int)
  cross join lateral (
    select name, version, nullif(deployment ->> 'alias', '') as alias from model_versions
    where run_id = d."runId" and operator_ordinal = d.ordinal and attempt = d.attempt and deployment -> 'held' is null
    limit 1
  ) v
  cross join lateral (
    (
      select p.run_id from model_versions p where p.name = v.name and p.version = (
        select c.previous_version from model_changes c
        where c.name = v.name and c.alias = v.alias and c.version = v.version order by c.revision desc limit 1
      )
    )
    union all
    select newest.run_id from (
      select p.run_id from model_versions p
      where p.name = v.name and p.version < v.version and p.archived_at is null and p.deployment -> 'held' is null
      order by p.version desc limit 1
    ) newest
    where not exists (select from model_aliases a where a.name = v.name and a.alias = 'champion')
      and (v.alias is null or ${dagOf('newest.run_id')} = ${dagOf('d."runId"')})
  ) displaced
  where (select moves_aliases from runs where id = d."runId") is not true
    and ${dueAtOf('displaced.run_id')} > ${dueAtOf('d."runId"')}`

const reason: HoldReason = 'older_due_time'

function hold(write: DeploymentWrite): DeploymentWrite {
  const held = { alias: write.deployment['alias'] ?? null, reason }
  return { ...write, deployment: { ...write.deployment, alias: null, held } }
}

/**
 * Calls `register` in a transaction. If a new version has displaced that of a later run, undoes the call and repeats it
 * with that version held. Checking afterwards is free of races, because `register` has then locked the models.
 */
export const registerHoldingOutdated = (
  database: Database,
  deployments: readonly DeploymentWrite[],
  register: (run: RunScript, deployments: readonly DeploymentWrite[]) => Promise<unknown>,
): Promise<void> =>
  database.script(async (run) => {
    // A stopped process must not keep its partitions and models locked.
    await run(`set local idle_in_transaction_session_timeout = '3s'; savepoint unregistered`)
    const heldPlaces = new Set<number>()
    for (;;) {
      await register(
        run,
        deployments.map((write, place) => (heldPlaces.has(place) ? hold(write) : write)),
      )
      const unchecked = deployments.flatMap(({ runId, ordinal, attempt }, place) =>
        heldPlaces.has(place) ? [] : [{ place, runId, ordinal, attempt }],
      )
      // Otherwise the planner may read and sort all versions of a model to find the newest.
      await run('set local enable_seqscan = off; set local enable_sort = off; set local jit = off')
      const found = await run<{ readonly place: number }>(outdated, [JSON.stringify(unchecked)])
      if (found.length === 0) return
      for (const { place } of found) heldPlaces.add(place)
      await run('rollback to savepoint unregistered')
    }
  })
