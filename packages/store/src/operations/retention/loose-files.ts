import type { Operation, Statement } from '../../database.ts'

const note: Statement = {
  name: 'note_loose_file',
  text: `
    insert into loose_files (key, kind, noted_at) values ($1, $2, now())
    on conflict (key) do update set noted_at = excluded.noted_at`,
}

const claim: Statement = {
  name: 'claim_loose_files',
  text: `
    update loose_files f set noted_at = now() where key = any(array(
      select key from loose_files where kind = $3 and noted_at < now() - $1::float8 * interval '1 ms'
      order by noted_at limit $2 for update skip locked
    ))
    returning key, kind, round(date_part('epoch', noted_at) * 1000) as "notedAt", case kind
      when 'run' then (select 1 from runs r where r.id = f.key::uuid)
      else (select 1 from datasets d where d.uri = f.key limit 1)
    end is not null as "isNamed"`,
}

/** Reads all plans once for the whole batch, and only if a note is due. A run keeps its version, and so its bundles. */
const claimBundles: Statement = {
  name: 'claim_loose_bundles',
  text: `
    with named as materialized (
      select distinct jsonb_path_query(plan, '$.operators[*].params.bundle') #>> '{}' as id from dag_versions
    )
    update loose_files f set noted_at = now() where key = any(array(
      select key from loose_files where kind = $3 and noted_at < now() - $1::float8 * interval '1 ms'
      order by noted_at limit $2 for update skip locked
    ))
    returning key, kind, round(date_part('epoch', noted_at) * 1000) as "notedAt",
      exists (select 1 from named where id = f.key) as "isNamed"`,
}

const forget: Statement = {
  name: 'forget_loose_file',
  text: `delete from loose_files where key = $1 and noted_at = to_timestamp($2::float8 / 1000)::timestamptz(3) returning key`,
}

export const noteLooseFile: Operation<'noteLooseFile'> = async (database, { key, kind }) => {
  await database.call(note, [key, kind])
}

export const claimLooseFiles: Operation<'claimLooseFiles'> = (database, { kind, ageMs, limit }) =>
  database.call(kind === 'bundle' ? claimBundles : claim, [ageMs, limit, kind])

export const forgetLooseFile: Operation<'forgetLooseFile'> = async (database, { key, notedAt }) =>
  (await database.call(forget, [key, notedAt])).length > 0
