import type { NotificationStore, UnusedStore } from '@celeriac/core'
import type { retentionCases } from './retention-plan-cases.ts'

type Cases = (typeof retentionCases)['retireRuns']

/** Of 20,000 notifications a tenth is pending, and there are 5,000 deadlines and notes of files. */
export async function fillNotifications(sql: (text: string) => Promise<unknown>): Promise<void> {
  await sql(`
    insert into notifications (id, run_id, event, target, run, state, attempts, created_at, next_attempt_at)
    select md5('told' || n)::uuid, md5('run' || n)::uuid, 'failure', 'team' || n % 3, '{}',
      case n % 10 when 0 then 'pending' else 'delivered' end, 1, now() - n * interval '1 minute',
      case n % 10 when 0 then now() - n * interval '1 second' end
    from generate_series(1, 20000) n`)
  await sql(`
    insert into run_deadlines (run_id, due_at)
    select md5('run' || n)::uuid, now() - n * interval '1 minute' from generate_series(1, 5000) n`)
  await sql(`insert into loose_files (key, kind, noted_at) select run_id, 'run', due_at from run_deadlines`)
  await sql('analyze notifications, run_deadlines, loose_files')
}

const id = '00000000-0000-4000-8000-000000000000'
const limit = 8
const file = { kind: 'run', key: id, notedAt: 0 } as const

export const notificationCases: Record<keyof NotificationStore, Cases> = {
  setNotificationDefaults: [
    {
      what: 'the row',
      run: (store) => store.setNotificationDefaults(null),
      scans: { notification_defaults: 'one row' },
    },
  ],
  expireRunDeadlines: [{ what: 'a batch', run: (store) => store.expireRunDeadlines({ limit }) }],
  readNotificationBacklog: [{ what: 'three targets', run: (store) => store.readNotificationBacklog() }],
  claimNotifications: [
    { what: 'a batch', run: (store) => store.claimNotifications({ target: 'team1', limit, leaseMs: 1 }) },
  ],
  settleNotification: [
    { what: 'one', run: (store) => store.settleNotification({ id, attempts: 1 }, { state: 'delivered' }) },
  ],
  resendNotification: [{ what: 'one', run: (store) => store.resendNotification(id) }],
  listNotifications: [
    { what: 'all', run: (store) => store.listNotifications({ limit }) },
    { what: 'a rare state', run: (store) => store.listNotifications({ limit, state: 'failed' }) },
    { what: 'of a run', run: (store) => store.listNotifications({ limit, runId: id }) },
  ],
  deleteOldNotifications: [
    { what: 'a batch', run: (store) => store.deleteOldNotifications({ madeBefore: Date.now(), limit }) },
  ],
}

export const unusedCases: Record<keyof UnusedStore, Cases> = {
  retireDagVersions: [
    {
      what: 'a batch',
      run: (store) => store.retireDagVersions({ replacedBefore: Date.now(), after: null, limit }),
      scans: { schema_migrations: 'it fits on one page' },
    },
  ],
  countUnusedDagVersions: [
    {
      what: 'a preview',
      run: (store) => store.countUnusedDagVersions(Date.now()),
      scans: {
        dags: 'all are counted',
        dag_versions: 'all are counted',
        schema_migrations: 'it fits on one page',
      },
      pages: 120_000,
    },
  ],
  noteLooseFile: [{ what: 'one', run: (store) => store.noteLooseFile(file) }],
  claimLooseFiles: [
    { what: 'one', run: (store) => store.claimLooseFiles({ kind: 'run', ageMs: 0, limit: 1 }) },
  ],
  forgetLooseFile: [{ what: 'one', run: (store) => store.forgetLooseFile(file) }],
}
