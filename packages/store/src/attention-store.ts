import type { AttentionStore } from '@celeriac/core'
import { bindOperations } from './bind-operations.ts'
import type { Database, Statement } from './database.ts'
import * as acknowledgements from './operations/acknowledgements.ts'
import * as failureGroups from './operations/failure-groups.ts'
import { scheduleColumns } from './operations/schedules/columns.ts'
import * as verdicts from './operations/verdicts.ts'
import { epochMsText } from './schema/columns.ts'

// Index: `schedule_firings_list`. A healthy schedule costs one look-up.
const failingSchedules: Statement = {
  name: 'list_failing_schedules',
  text: `
    select s.name as subject, latest.reason as code, latest.message, streak.count,
      ${epochMsText('streak.first_at')} as "firstAt", ${epochMsText('latest.created_at')} as "lastAt"
    from schedules s
    cross join lateral (
      select state, reason, message, created_at from schedule_firings
      where schedule_id = s.id order by due_at desc, id desc limit 1
    ) latest
    cross join lateral (
      select count(*)::int as count, min(created_at) as first_at from (
        select created_at, bool_and(state = 'failed') over (order by due_at desc, id desc) as is_in_streak
        from schedule_firings where schedule_id = s.id and latest.state = 'failed'
        order by due_at desc, id desc limit $1
      ) f where is_in_streak
    ) streak
    where s.is_enabled and latest.state = 'failed'
    order by latest.created_at desc`,
}

const heldSchedules: Statement = {
  name: 'list_held_schedules',
  text: `
    select s.name, ${epochMsText('b.due_at')} as "dueAt", r.id as "runId",
      (select count(*)::int from schedule_firings where schedule_id = s.id and state = 'waiting') as "waitingFirings"
    from schedule_blockers b join schedules s on s.id = b.schedule_id
    left join lateral (select id, state from runs where id = b.run_id offset 0) r on true
    where s.is_enabled and (r.state is null or r.state in ('failed', 'cancelled'))
    order by b.due_at`,
}

// Index: `covered_intervals_pkey`. A healthy schedule costs one look-up.
const uncoveredSchedules: Statement = {
  name: 'list_uncovered_schedules',
  text: `
    select ${scheduleColumns} from schedules s
    where s.target ->> 'kind' = 'dag' and s.tracked_from < s.tracked_until and not exists (
      select from covered_intervals c
      where c.schedule_name = s.name and c.end_at >= s.tracked_until and c.start_at <= s.tracked_from offset 0
    )
    order by s.name`,
}

const pausedPools: Statement = {
  name: 'list_paused_pools',
  text: `select name, ${epochMsText('paused_at')} as "pausedAt" from pools where max_running = 0 order by name`,
}

// Only predictions end an episode, so that of a replaced version stays open for ever. A version with an alias, and the
// newest one, are in use for a day after their last prediction, and any other for an hour. A slice is half an hour.
const driftingVersions: Statement = {
  name: 'list_drifting_versions',
  text: `
    select name, version, ${epochMsText('began_at')} as "beganAt"
    from drift_episodes e join model_versions v using (name, version) join models m using (name)
    where v.archived_at is null and exists (
      select from drift_counts c where c.name = e.name and c.version = e.version
        and c.slice > floor(date_part('epoch', now()) / 1800) - case
          when e.version = m.latest_version
            or exists (select from model_aliases a where a.name = e.name and a.version = e.version)
          then 48 else 2 end
    )
    order by began_at`,
}

// Index: `model_versions_version_key`. A later version that was not held settles the matter, and so does a promotion.
const heldModels: Statement = {
  name: 'list_held_models',
  text: `
    select m.name, v.version, v.run_id as "runId", v.operator_id as "operatorId", ${epochMsText('v.created_at')} as "heldAt",
      v.deployment #>> '{objections,0,code}' as code, v.deployment #>> '{objections,0,message}' as message
    from models m, lateral (
      select * from model_versions v
      where v.name = m.name and (v.deployment -> 'held' is null or v.deployment #> '{held,needs_consent}' is not null)
      order by v.version desc limit 1
    ) v
    where v.deployment ? 'held' and v.deployment ? 'objections' and v.archived_at is null
    order by v.created_at desc limit $1`,
}

// Index: `api_tokens_expired`. A monthly job still counts as a use.
const expiringTokens: Statement = {
  name: 'list_expiring_tokens',
  text: `
    select t.id, t.name, t.team, ${epochMsText('t.expires_at')} as "expiresAt",
      ${epochMsText("(t.expires_at - interval '336 hours')")} as "warnedAt"
    from api_tokens t left join users u on u.id = t.user_id
    where t.kind = 'api' and t.revoked_at is null and u.is_disabled is not true
      and t.expires_at between now() - interval '7 days' and now() + interval '336 hours'
      and t.expires_at > t.created_at + interval '336 hours' and t.last_used_at > now() - interval '35 days'
    order by t.expires_at limit 200`,
}

const teamObjects: Statement = {
  name: 'list_team_objects',
  text: `
    select 'queue' as kind, name, team from team_queues where team <> 'default'
    union all select 'model', name, team from models where team <> 'default' limit 5000`,
}

const liveVersions = 'dags d join dag_versions v on v.dag_id = d.id and v.version = d.latest_version'

const unreviewedVersions: Statement = {
  name: 'list_unreviewed_versions',
  text: `select d.id as "dagId", v.version from ${liveVersions} where v.source_changes is null limit $1`,
}

const sourceChanges: Statement = {
  name: 'record_source_changes',
  text: `update dag_versions set source_changes = $3::text::jsonb where dag_id = $1 and version = $2`,
}

// Index: `dag_versions_changed`.
const changedSources: Statement = {
  name: 'list_changed_sources',
  text: `
    select d.id as "dagId", d.name, v.version, v.source_changes as changes from ${liveVersions}
    where v.source_changes <> '[]' and d.archive is null order by d.name`,
}

/** The database belongs to a store in this process, which opens, migrates and closes it. */
export const bindAttentionStore = (database: Database): AttentionStore =>
  bindOperations<AttentionStore>(database, {
    ...failureGroups,
    ...acknowledgements,
    ...verdicts,
    listFailingSchedules: (db, limit) => db.call(failingSchedules, [limit]),
    listHeldSchedules: (db) => db.call(heldSchedules),
    listUncoveredSchedules: (db) => db.call(uncoveredSchedules),
    listPausedPools: (db) => db.call(pausedPools),
    listExpiringTokens: (db) => db.call(expiringTokens),
    listTeamObjects: (db) => db.call(teamObjects),
    listUnreviewedVersions: (db, limit) => db.call(unreviewedVersions, [limit]),
    async recordSourceChanges(db, { dagId, version, changes }) {
      await db.call(sourceChanges, [dagId, version, JSON.stringify(changes)])
    },
    listChangedSources: (db) => db.call(changedSources),
    listHeldModels: (db, limit) => db.call(heldModels, [limit]),
    listDriftingVersions: (db) => db.call(driftingVersions),
  })
