import { expect, test } from 'vitest'
import { formatPostgresUrl, hidePasswords, parsePostgresUrl, urlSetting } from '@celeriac/runtime'

test.each([
  ['postgres://db/c', 'db:'],
  ['postgresql://u:p,w@rd@a:5432,b:5433/c?sslmode=require', 'a:5432 b:5433'],
  ['postgres://a,[::1]:5433/c', 'a: ::1:5433'],
  ['postgres://u@/c?host=a,b&port=6432', 'a:6432 b:6432'],
  ['postgres://%2Frun%2Fpostgresql/c', '/run/postgresql:'],
  ['postgres://u@localhost/c?host=/cloudsql/a:b:c', '/cloudsql/a:b:c:'],
  ['postgres:///c', ':'],
])('%s has the hosts %s, also after it is formatted', (text, hosts) => {
  const url = parsePostgresUrl(text)!
  expect(url.hosts.map(({ host, port }) => `${host}:${port}`).join(' ')).toBe(hosts)
  expect(url.database).toBe('c')
  expect(parsePostgresUrl(formatPostgresUrl(url))).toEqual(url)
  expect(urlSetting(['postgres', 'postgresql']).safeParse(text).success).toBe(true)
})

test.each([
  'mysql://a/c',
  'postgres://a:x,b/c',
  'postgres://a:70000/c',
  'postgres://a,/c',
  'postgres://a, b/c',
  'postgres:///c?host=a,b,c&port=1,2',
  'postgres://user:pass/word@db/c',
])('%s is refused', (text) => {
  expect(parsePostgresUrl(text)).toBeNull()
  expect(urlSetting(['postgres']).safeParse(text).success).toBe(false)
})

test('the password of a URL with several hosts is hidden, and its ports are not', () => {
  expect(hidePasswords('postgres://u:p,w@a:1,[::1]:2/c?sslpassword=x')).toBe(
    'postgres://u:***@a:1,[::1]:2/c?sslpassword=***',
  )
  expect(hidePasswords('postgres://a:1,b:2/c?user=me@corp')).toBe('postgres://a:1,b:2/c?user=me@corp')
})
