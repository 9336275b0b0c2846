import { AppError, maxRunTags, type RunAnnotations } from '@celeriac/core'
import { and, eq, inArray, sql } from 'drizzle-orm'
import type { Operation, Statement } from '../database.ts'
import { runNotes, runTags } from '../schema/run-annotations.ts'
import { inlined, rowsOf } from '../sql-rows.ts'
import { storableText } from '../storable-json.ts'
import { isUuid } from '../uuid.ts'

type Row = RunAnnotations & { readonly id: string }

const annotationsWhere = (name: string, condition: string): Statement => ({
  name,
  text: `
    select r.id, array(select t.tag from run_tags t where t.run_id = r.id order by t.tag) as tags,
      (
        select json_build_object('text', n.text, 'by', n.written_by, 'at', round(date_part('epoch', n.written_at) * 1000))
        from run_notes n where n.run_id = r.id
      ) as note
    from runs r where ${condition}`,
})
const ofRuns = annotationsWhere('find_run_annotations', 'r.id = any($1::uuid[])')
const ofRun = annotationsWhere('find_annotations_of_run', 'r.id = $1')

export const findRunAnnotations: Operation<'findRunAnnotations'> = async (database, runIds) => {
  const rows = runIds.length === 0 ? [] : await database.call<Row>(ofRuns, [runIds.filter(isUuid)])
  return new Map(rows.map(({ id, tags, note }) => [id, { tags, note }]))
}

export const annotateRun: Operation<'annotateRun'> = async (database, change) => {
  const { runId, addTags, removeTags, note, by } = change
  if (!isUuid(runId)) return null
  return database.transaction(async (db) => {
    // The lock keeps retention away, and makes changes of one run take turns, so that the limit of tags holds.
    const locked = await rowsOf(db, sql`select 1 from runs where id = ${runId} for no key update`)
    if (locked.length === 0) return null
    if (removeTags.length > 0)
      await db.delete(runTags).where(and(eq(runTags.runId, runId), inArray(runTags.tag, [...removeTags])))
    if (addTags.length > 0)
      await db
        .insert(runTags)
        .values(addTags.map((tag) => ({ runId, tag })))
        .onConflictDoNothing()
    if (note === null) await db.delete(runNotes).where(eq(runNotes.runId, runId))
    else if (note !== undefined) {
      const written = { text: storableText(note), writtenBy: by, writtenAt: sql`now()` }
      await db
        .insert(runNotes)
        .values({ runId, ...written })
        .onConflictDoUpdate({ target: runNotes.runId, set: written })
    }
    const [row] = await rowsOf<Row>(db, inlined(ofRun, [runId]))
    if (row === undefined) return null
    if (row.tags.length > maxRunTags)
      throw new AppError('VALIDATION_BODY_INVALID', `a run can have at most ${maxRunTags} tags; remove some`)
    return { tags: row.tags, note: row.note }
  })
}
