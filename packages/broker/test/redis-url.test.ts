import { inspect } from 'node:util'
import { checkRedisQueues, isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import { hidePasswords } from '@celeriac/runtime/config'
import { expect, test } from 'vitest'

function errorOf(work: () => unknown): string {
  try {
    work()
  } catch (error) {
    expect(error).toMatchObject({ code: 'CONFIG_INVALID' })
    return inspect(error, { depth: null })
  }
  return 'accepted'
}

test.each([
  ['redis://', { host: 'localhost', port: 6_379, db: 0 }],
  ['redis://:p%40ss@[::1]:7000/5', { host: '::1', port: 7_000, db: 5, password: 'p@ss' }],
  ['redis://:50%;x@host', { host: 'host', port: 6_379, db: 0, password: '50%;x' }],
  [
    'rediss://me@host',
    { host: 'host', port: 6_379, db: 0, username: 'me', tls: { rejectUnauthorized: true } },
  ],
  [
    'rediss://host?ssl_cert_reqs=none',
    { host: 'host', port: 6_379, db: 0, tls: { rejectUnauthorized: false } },
  ],
  ['redis+socket:///run/my%20redis.sock?virtual_host=2', { path: '/run/my redis.sock', db: 2 }],
  [
    'sentinel://:one@a/1;sentinel://b:5000?master_name=main&sentinel_password=two&ssl_cert_reqs=CERT_OPTIONAL',
    {
      db: 1,
      password: 'one',
      tls: { rejectUnauthorized: true },
      sentinel: {
        masterName: 'main',
        addresses: [
          { host: 'a', port: 26_379 },
          { host: 'b', port: 5_000 },
        ],
        password: 'two',
        isSecure: true,
      },
    },
  ],
])('%s names its server', (url, server) => {
  expect(isRedisUrl(url)).toBe(true)
  expect(structuredClone(parseRedisUrl(url)).server).toEqual(server)
})

test('transport options have kombu’s defaults, and come from the parameters', () => {
  expect(parseRedisUrl('redis://host').transport).toEqual({
    keyPrefix: '',
    prioritySteps: [0, 3, 6, 9],
    separator: '\x06\x16',
    visibilityTimeoutMs: 3_600_000,
    queueOrder: 'round_robin',
    unackedKey: 'unacked',
    unackedIndexKey: 'unacked_index',
  })
  const query =
    'global_keyprefix=shop:&priority_steps=[0, 5]&sep=:&visibility_timeout=1.5&queue_order_strategy=priority&unacked_key=u&unacked_index_key=i&socket_keepalive=true'
  expect(parseRedisUrl(`redis://host?${query}`).transport).toEqual({
    keyPrefix: 'shop:',
    prioritySteps: [0, 5],
    separator: ':',
    visibilityTimeoutMs: 1_500,
    queueOrder: 'priority',
    unackedKey: 'u',
    unackedIndexKey: 'i',
  })
})

test.each([
  ['redis://:hunter/2@host', 'percent-encode'],
  ['redis://user:12/hunter2@host', 'the path is not the number'],
  ['redis://user:12?hunter2@host', 'percent-encode'],
  ['redis://:hunter@hunter/hunter@host', 'percent-encode'],
  ['sentinel://a?master_name=m&sentinel_password=hunter#2', 'percent-encode'],
  ['sentinel://a?master_name=m&sentinel_password=a&hunter2', 'percent-encode'],
  ['rediss://a?ssl_password=a&hunter=1&hunter=2', 'percent-encode'],
  ['redis://a;redis://b', 'only sentinel:// URLs can be listed'],
  ['sentinel://a/1;sentinel://b/2?master_name=m', 'differ in their database'],
  ['sentinel://:hunter2@a;sentinel://:hunter3@b?master_name=m', 'differ in their password'],
  ['sentinel://a?master_name=m;sentinel://b?master_name=n', 'two different values'],
  ['sentinel://a?master_name=m&sentinel_ssl=true', 'sentinel_ssl needs TLS'],
  ['redis://host?master_name=m', '"master_name" is not known'],
  ['redis://host?priority_steps=3,6', 'must ascend from 0'],
  ['redis://host?priority_steps=0,6,3', 'must ascend from 0'],
  ['redis://host?visibility_timeout=soon', 'at least 1 second'],
  ['redis://host?queue_order_strategy=random', 'is not one of round_robin'],
  ['rediss://host?ssl_keyfile=key.pem', 'needs ssl_certfile'],
  ['rediss://:hunter2@host?ssl_ca_certs=no-such-file.pem', 'must be a readable PEM file'],
])('%s is refused without its password', (url, problem) => {
  const error = errorOf(() => parseRedisUrl(url))
  expect(error).toContain(problem)
  expect(error).not.toContain('hunter')
})

test('logs hide every password of a Redis URL', () => {
  const url = 'sentinel://:hunter1@a;sentinel://:hunter1@b?sentinel_password=hunter2&ssl_password=hunter3'
  expect(hidePasswords(url)).not.toContain('hunter')
})

test('queue options that Redis cannot honour are all listed', () => {
  const plain = { name: 'mail', type: 'classic', deliveryLimit: 3, maxLength: 10 } as const
  expect(errorOf(() => checkRedisQueues([{ queues: [plain] }]))).toBe('accepted')
  const error = errorOf(() =>
    checkRedisQueues([
      { queues: [{ name: 'mail', type: 'quorum', arguments: { 'x-queue-mode': 'lazy' }, maxPriority: 9 }] },
      {
        queues: [{ name: 'news', type: 'classic' }],
        exchanges: [{ name: 'all', type: 'fanout', isDurable: true }],
      },
    ]),
  )
  for (const path of ['mail.type', 'mail.arguments.x-queue-mode', 'mail.maxPriority', 'news.exchange'])
    expect(error).toContain(`queues.${path}`)
})
