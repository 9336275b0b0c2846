import { parseDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { builtinCatalog } from '../builtin-catalog.ts'

const algorithms = builtinCatalog()

test.each([
  [true, 'all'],
  ['yes', 'all'],
  ['inputs', 'inputs'],
  [false, undefined],
])('sensitive: %s gives the level %s', (sensitive, level) => {
  const document = { dag: { operator_details: { login: { task: 'login', sensitive } } } }
  expect(parseDagDocument(JSON.stringify(document), { algorithms })).toMatchObject({
    plan: { operators: [expect.toSatisfy(({ sensitivity }) => sensitivity === level)] },
    warnings: [],
  })
})
