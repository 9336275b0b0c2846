import { inspect } from 'node:util'
import { describe, expect, test } from 'vitest'
import { hidePasswords, loadConfig, setting, urlListSetting } from '@celeriac/runtime/config'

const schemes = ['amqp', 'amqps', 'redis', 'rediss', 'redis+socket', 'sentinel', 'postgres', 'https']
const schema = {
  url: setting({ type: urlListSetting(schemes), env: 'CELERIAC_TASK_BROKER_URL', description: 'A server.' }),
}

/** The settings as they are logged, or the error. */
function show(url: string): string {
  try {
    return JSON.stringify(loadConfig(schema, { flags: { url } }).printable)
  } catch (error) {
    return inspect(error, { depth: null })
  }
}

describe.each(schemes)('%s', (scheme) => {
  test.each(['/', '#', '?'])('a password with %s is refused, hidden and explained', (character) => {
    const url = `${scheme}://user:hunter${character}hunter@host:1/0`
    expect(show(url)).toContain('percent-encode')
    expect(show(url)).not.toContain('hunter')
  })

  test.each([
    'hunter@host',
    'hunter/hunter@host',
    'hunter#hunter@host',
    ':hunter hunter@host',
    ':hunter"hunter@host',
    ':hunter@hunter/hunter@host',
    'user:12/hunter@host',
    'user:12#hunter@host',
    'user:/hunter@host',
    'host?password=hunter#hunter',
    'host?sslpassword=hunter hunter',
    'host?ssl_password=hunter&hunter',
    'host?sentinel_password=hunter@hunter',
  ])('the secret in %s is not shown', (rest) => {
    // On the web, this is a host and a path.
    if (scheme === 'https' && rest.startsWith('hunter/')) return
    expect(show(`${scheme}://${rest}`)).not.toContain('hunter')
    expect(show(`${scheme}://a;${scheme}://${rest};${scheme}://b`)).not.toContain('hunter')
  })
})

test.each([':hunter@host', 'hunter@host', 'redis//:hunter/1@host', 'reddis://hunter/1@host'])(
  'the secret is not shown if the scheme is wrong: %s',
  (url) => {
    expect(show(url)).toContain('must be a URL that starts with')
    expect(show(url)).not.toContain('hunter')
  },
)

test.each([
  ['amqp://user:pw@a/shop@eu;amqp://user:pw@b', 'amqp://user:***@'],
  ['sentinel://:pw@a:1/0;sentinel://b:2?master_name=m', 'sentinel://:***@a:1/0;sentinel://b:2?master_name=m'],
  ['postgres://a:1,b:2/c?user=me@corp', 'postgres://a:1,b:2/c?user=me@corp'],
  ['redis+socket:///run/redis@1.sock', 'redis+socket:///run/redis@1.sock'],
  ['https://host:443/a@b?api-version=1&to=me@corp', 'https://host:'],
  ['https://host/@team', 'https://host/@team'],
])('%s is accepted', (url, shown) => {
  expect(show(url)).toContain(`{"task_broker_url":"${shown}`)
})

test.each([
  ['at redis://:a/b@host/0 now', 'at redis://:***@host/0 now'],
  ['amqp://u:a#b@one;amqp://u:a?b@two', 'amqp://u:***@one;amqp://u:***@two'],
  ['postgres://u:a/b@host/db', 'postgres://u:***@host/db'],
  ['redis://secret@host', 'redis://***@host'],
  ['sentinel://a?sentinel_password=a#b&db=1', 'sentinel://a?sentinel_password=***&db=1'],
  ['redis://[::1]:6379/0?global_keyprefix=a@b', 'redis://[::1]:6379/0?global_keyprefix=a@b'],
])('a log line with %s', (text, expected) => {
  expect(hidePasswords(text)).toBe(expected)
})
