import { expect, test } from 'vitest'
import { parseBrokerUrl, parseBrokerUrls } from '../src/amqp/broker-url.ts'
import { loadTlsOptions } from '../src/amqp/tls-options.ts'

test.each([
  ['amqp://localhost', 'localhost', 5672, '/'],
  ['amqps://user:p%40ss@mq.example.org', 'mq.example.org', 5671, '/'],
  ['amqp://10.0.0.1:5673/', '10.0.0.1', 5673, '/'],
  ['amqp://host/%2fteam', 'host', 5672, '/team'],
  ['amqp://host/team', 'host', 5672, 'team'],
])('%s is read', (url, host, port, virtualHost) => {
  expect(parseBrokerUrl(url, 10)).toMatchObject({ host, port, virtualHost })
})

test.each([
  // As Celery reads them.
  ['amqp://us%C3%A9r:p%C3%A9%25w@host/v%C3%A9', 'usér', 'pé%w', 'vé'],
  ['amqp://u:pé@host/v', 'u', 'pé', 'v'],
  ['amqp://u:100%@host/', 'u', '100%', '/'],
  ['amqp://u:p%zz@host', 'u', 'p%zz', '/'],
  ['amqp://u:a%20b+c%3A%2F%40%23@host/a%2Fb', 'u', 'a b+c:/@#', 'a/b'],
  ['amqp://u:p@ss:w@host//', 'u', 'p@ss:w', '/'],
  ['amqp://%E5%AD%97:%F0%9F%94%91@host/', '字', '🔑', '/'],
  ['amqp://u:%E9@host/', 'u', '\ufffd', '/'],
  ['amqp://host/', 'guest', 'guest', '/'],
])('%s has these names', (url, user, password, virtualHost) => {
  expect(parseBrokerUrl(url, 10)).toMatchObject({ host: 'host', user, password, virtualHost })
})

test('an IPv6 address is one without its brackets', () => {
  expect(parseBrokerUrl('amqps://[::1]:5673/', 10)).toMatchObject({ host: '::1', port: 5673, isSecure: true })
})

test('the heartbeat is the given one unless the URL has one', () => {
  expect(parseBrokerUrl('amqp://host/v', 15).options).toEqual({ heartbeat: 15 })
  expect(parseBrokerUrl('amqp://host/v?heartbeat=3&frameMax=8192', 15).options).toEqual({
    heartbeat: 3,
    frameMax: 8_192,
  })
  expect(() => parseBrokerUrl('amqp://host/v?heartbeat=soon', 15)).toThrow('heartbeat')
})

test.each(['', 'localhost', 'redis://localhost', 'http://u:s3cret@host'])('%j is refused', (url) => {
  expect(() => parseBrokerUrl(url, 10)).toThrow(expect.objectContaining({ code: 'CONFIG_INVALID' }))
})

test('semicolons separate failover URLs, but not inside a password', () => {
  expect(parseBrokerUrls('amqp://u:a;b@one:5673/v; amqps://me:secret@two', 10)).toMatchObject([
    { host: 'one', port: 5673, password: 'a;b', virtualHost: 'v' },
    { host: 'two', port: 5671, password: 'secret', virtualHost: '/' },
  ])
  expect(() => parseBrokerUrls('amqp://one;redis://two', 10)).toThrow('amqp://')
})

test('a process that may block gets a long heartbeat over TLS, unless the URL names one', () => {
  const addresses = parseBrokerUrls('amqp://a;amqps://b;amqps://c?heartbeat=5', 1, true)
  expect(addresses.map(({ options }) => options.heartbeat)).toEqual([1, 60, 5])
  expect(addresses.map(({ hasHeartbeatThread }) => hasHeartbeatThread)).toEqual([true, undefined, undefined])
})

test.each([
  ['amqp://h?cacertfile=/ca.pem', /cacertfile .* begin the URL with amqps/],
  ['amqp://h?ssl=1', /ssl .* begin the URL with amqps/],
  ['amqps://h?cacert=/ca.pem', /cacert .* not a supported TLS parameter; use cacertfile/],
  ['amqps://h?ssl_cert_reqs=sometimes', /verify_peer or verify_none/],
  ['amqps://h?auth_mechanism=external', /needs certfile/],
  ['amqps://h?keyfile=/key.pem', /needs certfile/],
  ['amqps://h?certfile=/a.pem&ssl_certfile=/b.pem', /exactly one value/],
])('a TLS parameter that would have no effect is refused: %s', (url, message) => {
  expect(() => parseBrokerUrl(url, 10)).toThrow(message)
})

test('parameters that have nothing to do with TLS are ignored', () => {
  expect(parseBrokerUrl('amqp://h?connection_timeout=5&login_method=AMQPLAIN', 10)).toEqual(
    parseBrokerUrl('amqp://h', 10),
  )
})

test("Python's CERT_OPTIONAL verifies the broker, as it does in Python", () => {
  const { host, tls = {} } = parseBrokerUrl('amqps://h?cert_reqs=CERT_OPTIONAL', 1)
  expect(loadTlsOptions(host, tls).rejectUnauthorized).toBe(true)
})
