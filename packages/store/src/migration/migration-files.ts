import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'

/** A migration as it lies in the folder `migrations`. */
export interface Migration {
  /** File name without `.sql`; names sort in the order in which they are carried out. */
  readonly name: string
  /** Breaking: processes of the version before must be stopped first. From the first line of the file. */
  readonly kind: 'compatible' | 'breaking'
  readonly sql: string
}

// The same relative place from src/ (tests) and from dist/ (production). A bundler would take `new URL(…)` for an import.
const folder = (): string => join(import.meta.dirname, '../../migrations')

/** The tasks-only package has this one file instead, which takes a seventh of the room. */
export const packedMigrations = 'migrations.json.gz'

/** All migrations that this version of the code knows, in order. */
export async function readMigrations(): Promise<readonly Migration[]> {
  const files = (await readdir(folder())).toSorted()
  if (files.includes(packedMigrations))
    return JSON.parse(gunzipSync(await readFile(join(folder(), packedMigrations))).toString()) as Migration[]
  return Promise.all(files.filter((file) => file.endsWith('.sql')).map(readMigration))
}

async function readMigration(file: string): Promise<Migration> {
  const text = await readFile(join(folder(), file), 'utf8')
  const kind = /^-- (compatible|breaking):/.exec(text)?.[1]
  if (kind !== 'compatible' && kind !== 'breaking')
    throw new Error(`migration ${file} does not say whether it is compatible or breaking`)
  return { name: file.slice(0, -'.sql'.length), kind, sql: text }
}
