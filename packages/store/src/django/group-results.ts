import type { Statement } from '../database.ts'
import type { DjangoOperation } from './task-results.ts'

const upsert: Statement = {
  name: 'django_save_group',
  text: `
    insert into django_celery_results_groupresult (group_id, content_type, content_encoding, result, date_created, date_done)
    values ($1, 'application/json', 'utf-8', $2, now(), now())
    on conflict (group_id) do update set
      content_type = excluded.content_type,
      content_encoding = excluded.content_encoding,
      result = excluded.result,
      date_done = excluded.date_done`,
}

export const saveGroup: DjangoOperation<'saveGroup'> = async (database, groupId, result) => {
  await database.call(upsert, [groupId, result])
}

const byId: Statement = {
  name: 'django_find_group',
  text: 'select content_type as "contentType", result from django_celery_results_groupresult where group_id = $1',
}

export const findGroup: DjangoOperation<'findGroup'> = async (database, groupId) => {
  const [row] = await database.call<{ readonly contentType: string; readonly result: string | null }>(byId, [
    groupId,
  ])
  return row ?? null
}

const remove: Statement = {
  name: 'django_delete_group',
  text: 'delete from django_celery_results_groupresult where group_id = $1',
}

export const deleteGroup: DjangoOperation<'deleteGroup'> = async (database, groupId) => {
  await database.call(remove, [groupId])
}
