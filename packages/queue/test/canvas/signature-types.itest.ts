import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'

test('the compiler knows which arguments a partial signature still takes, and what a step gives back', () => {
  const compiler = join(import.meta.dirname, '../../../../node_modules/typescript/bin/tsc')
  const flags =
    '--ignoreConfig --strict --noImplicitOverride --noEmit --skipLibCheck --target es2023 --module nodenext --types node'
  const files = [
    'partial-signatures.types.ts',
    '../durable/step-values.types.ts',
    '../app/task-types.types.ts',
  ].map((name) => join(import.meta.dirname, name))
  const compiled = spawnSync(process.execPath, [compiler, ...flags.split(' '), ...files], {
    encoding: 'utf8',
  })
  expect(compiled).toMatchObject({ stdout: '', status: 0 })
})
