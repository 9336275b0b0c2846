/**
 * Where Celeriac's tables are. A new installation has a schema of its own, because the database may be an application's.
 * One that the connection already finds, as in `public`, stays where it is, and so does a search path in the URL.
 */
export const ownSchema = 'celeriac'

/** SQL for the schema of the installation on the search path, or null. Other tools have a `schema_migrations` too. */
export const installedSchema = `(
  select m.relnamespace::regnamespace::text from pg_class m
  join pg_attribute a on a.attrelid = m.oid and a.attname = 'applied_at'
  join pg_class t on t.relnamespace = m.relnamespace and t.relname = 'operator_tasks'
  where m.oid = to_regclass('schema_migrations')
)`

/** SQL for the search path that a connection needs, or null if it has the right one. PostgreSQL skips an absent schema. */
export const ownSearchPath = `(
  select '${ownSchema}' || coalesce(', ' || nullif(nullif(setting, ''), '""'), '') from pg_settings
  where name = 'search_path' and source <> 'client' and ${installedSchema} is null
)`
