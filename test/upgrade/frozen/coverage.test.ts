/** The frozen sets must hold all that has been released. What is added after the last release waits for the next set. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../../support/processes.ts'
import { describeWriters, listSets, setsFolder } from './sets.ts'

const sets = listSets()
const newest = sets.at(-1)
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** `npm run surface` writes this file at each release. */
const surface = read('test/surface/released.txt')
const listFacts = (kind: string): string[] =>
  surface.split('\n').flatMap((line) => (line.startsWith(`${kind} `) ? [line.split(' ')[1]] : []))

test('the newest set has every released migration', () => {
  expect(`${newest.lastMigration}.sql`).toBe(listFacts('migration').toSorted().at(-1))
})

test('the last release has a set, unless the newest one has the same libraries and formats', () => {
  const [, released] = /^# The surface of (\d+\.\d+\.\d+)/.exec(surface)
  expect(newest).toMatchObject(released === newest.version ? { version: released } : describeWriters(root))
})

/** These hold work in progress, which a scheduler has finished by the time a recording stops it. */
const transientTables: string[] = ['file_removals', 'scheduled_tasks', 'unjudged_runs']

test('every released table has rows in some set', () => {
  const sql = listFacts('migration')
    .map((file) => read(`packages/store/migrations/${file}`))
    .join('\n')
  const tables = [...sql.matchAll(/^CREATE (?:UNLOGGED )?TABLE "?(\w+)/gm)].map(([, name]) => name)
  const filled = new Set(sets.flatMap((set) => set.tables))
  expect(tables.filter((name) => !filled.has(name)).toSorted()).toEqual(transientTables)
})

test.for(sets)('the set of $version takes at most 3 MB', ({ version }) => {
  const sizes = readdirSync(join(setsFolder, version)).map(
    (file) => statSync(join(setsFolder, version, file)).size,
  )
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThanOrEqual(3_000_000)
})
