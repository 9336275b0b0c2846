import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'

test('the compiler knows which arguments a partial signature still takes', () => {
  const compiler = join(import.meta.dirname, '../../../../node_modules/typescript/bin/tsc')
  const flags =
    '--ignoreConfig --strict --noEmit --skipLibCheck --target es2023 --module nodenext --types node'
  const file = join(import.meta.dirname, 'partial-signatures.types.ts')
  const compiled = spawnSync(process.execPath, [compiler, ...flags.split(' '), file], { encoding: 'utf8' })
  expect(compiled).toMatchObject({ stdout: '', status: 0 })
})
