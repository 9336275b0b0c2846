import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type pg from 'pg'
import { beforeAll, expect, test } from 'vitest'
import { createSqlClient, createTestDatabase } from '@celeriac/testkit'

const folder = join(import.meta.dirname, '..', 'rules')
const rules = readdirSync(folder)
  .filter((name) => name.endsWith('.sql'))
  .map((name) => readFileSync(join(folder, name), 'utf8'))
  .join('\n')

const advice =
  'packages/store/rules (-) and the migrations (+) differ. Make every change both in rules and in a new migration, ' +
  'and never edit a released migration. See "Change a rule in SQL" in packages/store/README.md'

const ownFunctions = 'pg_proc where pronamespace = current_schema()::regnamespace'
let client: pg.Client

beforeAll(async () => {
  const database = await createTestDatabase()
  client = createSqlClient(database.url)
  await client.connect()
  return async () => {
    await client.end()
    await database.drop()
  }
})

async function readDefinitions(): Promise<Record<string, string>> {
  const { rows } = await client.query(`
    select 'function ' || oid::regprocedure as name, pg_get_functiondef(oid) as definition from ${ownFunctions}
    union all
    select format('trigger %s on %s', tgname, tgrelid::regclass), format('%s; enabled: %s', pg_get_triggerdef(oid), tgenabled)
    from pg_trigger where not tgisinternal`)
  return Object.fromEntries(rows.map(({ name, definition }) => [name, definition]))
}

async function dropDefinitions(): Promise<void> {
  const { rows } = await client.query(`
    select format('drop trigger %I on %s', tgname, tgrelid::regclass) as statement, 1 as step
    from pg_trigger where not tgisinternal
    union all
    select format('drop routine %s cascade', oid::regprocedure), 2 from ${ownFunctions}
    order by step`)
  await client.query(rows.map(({ statement }) => statement).join(';'))
}

/** Replaces the migrated definitions with `source` and rolls back. PostgreSQL prints both sides, so no SQL is parsed here. */
async function findDifferences({ source = rules, migration = '' } = {}) {
  // Without the check of bodies, the order of files does not matter.
  await client.query('begin; set local check_function_bodies = off')
  try {
    await client.query(migration)
    const migrated = await readDefinitions()
    await dropDefinitions()
    await client.query(source)
    const written = await readDefinitions()
    return Object.keys({ ...migrated, ...written })
      .filter((name) => migrated[name] !== written[name])
      .map((name) => ({
        name,
        migrated: migrated[name] ?? '(missing)',
        written: written[name] ?? '(missing)',
      }))
  } finally {
    await client.query('rollback')
  }
}

test('the rules folder defines exactly the functions and triggers of a migrated database', async () => {
  for (const { name, migrated, written } of await findDifferences())
    expect.soft(migrated, `${name}: ${advice}`).toBe(written)
})

const sampleFunction = `create function sample() returns trigger language plpgsql set enable_seqscan = off as 'begin return new; end';`
const sampleTrigger = `create trigger sampled before update on runs for each row when (new.version > 1) execute function sample();`
const sample = sampleFunction + sampleTrigger

test.each([
  ['nothing', sample, []],
  ['a body', sample.replace('return new', 'return old'), ['function sample()']],
  ['a setting', sample.replace('= off', '= on'), ['function sample()']],
  ['volatility', sample.replace('plpgsql', 'plpgsql stable'), ['function sample()']],
  [
    'an overload',
    `${sample} create function sample(int) returns int language sql as 'select 1';`,
    ['function sample(integer)'],
  ],
  ['a missing trigger', sampleFunction, ['trigger sampled on runs']],
  ['a condition', sample.replace('> 1', '> 2'), ['trigger sampled on runs']],
  ['a disabled trigger', `${sample} alter table runs disable trigger sampled;`, ['trigger sampled on runs']],
])(
  'the comparison names the definitions that differ by %s, on either side',
  async (_what, changed, names) => {
    for (const [source, migration] of [
      [sample, changed],
      [changed, sample],
    ]) {
      const differences = await findDifferences({ source, migration })
      expect(differences.map(({ name }) => name).filter((name) => name.includes('sample'))).toEqual(names)
    }
  },
)

test('no definition can stand twice', async () => {
  expect(
    rules.match(/^\s*create\s+or\s+replace.*/gim),
    'use a plain CREATE in packages/store/rules',
  ).toBeNull()
  await expect(findDifferences({ source: sample + sample })).rejects.toThrow('already exists')
})
