import { AppError, type DjangoResultStore } from '@celeriac/core'
import { bindOperations } from '../bind-operations.ts'
import type { Database, Statement } from '../database.ts'
import { PgDatabase, type PgDatabaseOptions } from '../pg-database.ts'
import { countChordMembers, endChord, openChord } from './chord-counters.ts'
import { deleteGroup, findGroup, saveGroup } from './group-results.ts'
import {
  deleteExpired,
  deleteResults,
  findChangedResults,
  prepareUpsert,
  storeResults,
} from './task-results.ts'

/** The tables of django-celery-results in a Django project's database. Celeriac's migrations are not needed there. */
export function createDjangoResultStore(options: PgDatabaseOptions): DjangoResultStore {
  let upsert = prepareUpsert({ hasDateStarted: true })
  return bindOperations<DjangoResultStore>(new PgDatabase({ ...options, isForeign: true }), {
    async start(database) {
      await database.open()
      try {
        upsert = prepareUpsert(await inspectTables(database))
      } catch (error) {
        await database.close()
        throw error
      }
    },
    stop: (database) => database.close(),
    storeResults: (database, rows, how) => storeResults(database, upsert, rows, how?.keepsFinal ?? false),
    findChangedResults,
    deleteResults,
    deleteExpired,
    saveGroup,
    findGroup,
    deleteGroup,
    openChord,
    countChordMembers,
    endChord,
  })
}

const resultColumns: Statement = {
  name: 'django_result_columns',
  text: `
    select current_database() as name, array(
      select attname::text from pg_attribute
      where attrelid = to_regclass('django_celery_results_taskresult') and not attisdropped
    ) as columns`,
}

/** `periodic_task_name` is the last migration of version 2.5, so it implies the other tables. 2.6 adds `date_started`. */
async function inspectTables(database: Database): Promise<{ readonly hasDateStarted: boolean }> {
  const [{ name, columns } = { name: '', columns: [] }] = await database.call<{
    readonly name: string
    readonly columns: readonly string[]
  }>(resultColumns)
  if (columns.includes('periodic_task_name')) return { hasDateStarted: columns.includes('date_started') }
  throw new AppError(
    'CONFIG_RESULT_BACKEND',
    columns.length === 0
      ? `the database "${name}" has no tables of django-celery-results: add "django_celery_results" to INSTALLED_APPS and run "python manage.py migrate"`
      : `the tables of django-celery-results in the database "${name}" are too old: install version 2.5 or newer and run "python manage.py migrate"`,
  )
}
