import { expect, test } from 'vitest'
import { maskParams } from '../../src/runs/mask-params.ts'

test.each([
  [{ headers: { 'X-Api-Key': 'hunter2' } }, { headers: { 'X-Api-Key': '***' } }],
  [
    { args: ['--password', 'hunter2', '--token=hunter2', '--day=1'] },
    { args: ['--password', '***', '--token=***', '--day=1'] },
  ],
  [{ path: 'ftp://me:hunter2@host/a?api_key=hunter2&b=1' }, { path: 'ftp://me:***@host/a?api_key=***&b=1' }],
  [{ sql: "ALTER ROLE app PASSWORD 'hunter2'" }, { sql: 'ALTER ROLE app PASSWORD ***' }],
  [{ body: '{"user": "me", "secret": "hunter 2"}' }, { body: '{"user": "me", "secret": ***}' }],
  [{ args: ['login', 'a b/c', 'x?k=a%20b%2Fc'] }, { args: ['login', '***', 'x?k=***'] }],
])('the secrets of %j are masked', (params, masked) => {
  expect(maskParams(params, [['parameters.db_password', 'a b/c']])).toEqual(masked)
})

test('large params are cut', () => {
  const params = { text: 'x'.repeat(100_000), list: Array.from({ length: 100_000 }, (_, index) => index) }
  expect(JSON.stringify(maskParams(params, [])).length).toBeLessThan(6_000)
})
