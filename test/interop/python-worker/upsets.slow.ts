import { test } from 'vitest'
import { findPython } from './comparison.ts'
import { compareUpset, type Upset } from './upset-rig.ts'

const minutes = 600_000

test.each([
  ['5.4', 'prefork'],
  ['5.4', 'threads'],
  ['5.5', 'solo'],
  ['5.6', 'gevent'],
  ['5.7', 'threads'],
  ['5.7', 'gevent'],
  ['5.7', 'solo'],
] as const)(
  'with Celery %s and the pool %s, each call starts once after a pause and an emptied Redis',
  (version, pool) =>
    compareUpset({ broker: 'rabbitmq', pool, pauseS: 5, emptiesRedis: true, ...findPython(version) }),
  minutes,
)

test.each<Upset>([
  { broker: 'rabbitmq', pauseS: 5, emptiesRedis: true, outlastsCopies: true },
  { broker: 'redis', pauseS: 5 },
  // Celery's default heartbeat allows two minutes, and a limit's lease only one.
  { broker: 'rabbitmq', pauseS: 95, isLimited: false },
])('each call starts once, as with Celery: %j', compareUpset, minutes)
