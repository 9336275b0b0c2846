import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hideSecrets, loadConfig, secretVariables, setting, textSetting } from '@celeriac/runtime'
import { afterAll, expect, test } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'celeriac-secrets-'))
afterAll(() => rmSync(folder, { recursive: true }))

function fileWith(name, content) {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}
const load = (name, env) =>
  loadConfig({ value: setting({ type: textSetting(), env: name, description: 'A secret.' }) }, { env })

test.each(secretVariables)('%s can come from a file', (name) => {
  const { config, warnings } = load(name, { [`${name}_FILE`]: fileWith(name, '\uFEFFs3cret\r\n') })
  expect([config.value, warnings]).toEqual(['s3cret', []])
})

test.each([
  [{ CELERIAC_API_TOKEN_FILE: join(folder, 'absent') }, /cannot be read: ENOENT/],
  [{ CELERIAC_API_TOKEN_FILE: fileWith('empty', '\n') }, /names an empty file/],
  [{ CELERIAC_API_TOKEN_FILE: fileWith('both', 'a'), CELERIAC_API_TOKEN: 'b' }, /unset one of them/],
  [{ CELERIAC_API_TOKEN_FILE: 'postgres://u:pw@h/db' }, /^must be the path of a file; [^:]*$/],
])('a file that gives no secret is an error, not a fallback to the default: %#', (env, reason) => {
  const problems = [expect.objectContaining({ message: expect.stringMatching(reason) })]
  expect(() => load('CELERIAC_API_TOKEN', env)).toThrow(expect.objectContaining({ details: { problems } }))
})

test.each([
  ['host=db user=u password=s3cret dbname=x', 'host=db user=u password=*** dbname=x'],
  ["password = 's3 cr\\'et' port=1", 'password = *** port=1'],
  ['Server=db;Pwd={s3;cret};Database=x', 'Server=db;Pwd=***;Database=x'],
  ["{'user': 'u', 'password': 's3cret'}", "{'user': 'u', 'password': ***}"],
  ['GET https://h/a?api_key=s3cret&n=1 failed', 'GET https://h/a?api_key=***&n=1 failed'],
  ['AWS_SECRET_ACCESS_KEY=s3cret PGPASSWORD=s3cret', 'AWS_SECRET_ACCESS_KEY=*** PGPASSWORD=***'],
  ['Authorization: Bearer s3cret', 'Authorization: Bearer ***'],
  ['mysql://u:s3cret@h/db', 'mysql://u:***@h/db'],
  [
    'password authentication failed; unexpected token: }',
    'password authentication failed; unexpected token: }',
  ],
])('secrets are hidden in %j', (text, expected) => {
  expect(hideSecrets(text)).toBe(expected)
})
