import { test } from 'vitest'
import { runProgram } from './run-program.ts'

test('the previous release works beside this version, and after it', { timeout: 1_200_000 }, ({ signal }) =>
  runProgram(['main.ts'], signal),
)
