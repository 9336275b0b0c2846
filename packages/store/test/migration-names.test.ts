import { expect, test } from 'vitest'
import { readMigrations } from '../src/migration/migration-files.ts'
import { migrationNames } from '../src/migration/migration-names.ts'

test('migration-names.ts lists every migration file', async () => {
  expect(migrationNames).toEqual((await readMigrations()).map(({ name }) => name))
})
