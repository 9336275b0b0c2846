import { hostname } from 'node:os'
import { expect, test } from 'vitest'
import { putWorkerFirst } from '../../src/celery-order.ts'
import { expandNodeName } from '../../src/commands/workers/celery-daemon.ts'
import { toCeleryOptions, toCeleryVariables } from '../../src/commands/workers/celery-flags.ts'

test.each([
  ['-A proj worker -c 2', 'worker -A proj -c 2'],
  ['-A worker worker', 'worker -A worker'],
  ['--app=proj -q --skip-checks -b redis:// worker', 'worker --app=proj -q --skip-checks -b redis://'],
  ['--config conf -Aproj worker --config own.yaml', 'worker --config-module conf -Aproj --config own.yaml'],
  ['-A proj beat', '-A proj beat'],
  ['-A', '-A'],
  ['logs worker', 'logs worker'],
])('celeriac %s is read as celeriac %s', (given, meant) => {
  expect(putWorkerFirst(given.split(' ')).join(' ')).toBe(meant)
})

const unset = new Proxy({}, { get: () => 'default' })

test("flags reach Celery's worker with the values and other names that Celery takes", () => {
  const flags = { concurrency: '5000', prefetchMultiplier: '0', timeLimit: '0.5', events: true, color: false }
  expect(toCeleryOptions({ ...flags, discard: true, quiet: true, pool: 'gevent' }, {}, unset)).toEqual({
    concurrency: 5_000,
    prefetch_multiplier: 0,
    time_limit: 0.5,
    task_events: true,
    no_color: true,
    purge: true,
    pool_cls: 'gevent',
  })
  expect(() => toCeleryOptions({ concurrency: '2.5' }, {}, unset)).toThrow('--concurrency needs a number')
  expect(toCeleryVariables({ broker: 'redis://', skipChecks: true })).toEqual({
    CELERY_BROKER_URL: 'redis://',
    CELERY_SKIP_CHECKS: 'true',
  })
})

test.each([
  ['', '%n-%h.pid', `celery-${hostname()}.pid`],
  ['mail@%h', '/run/%n%I.pid', '/run/mail.pid'],
  ['mail@a.example.org', '%p %d', 'mail@a.example.org example.org'],
  ['box', '%p', 'celery@box'],
])('with the node name "%s", the pid file %s is %s', (node, given, path) => {
  expect(expandNodeName(given, node)).toBe(path)
})
