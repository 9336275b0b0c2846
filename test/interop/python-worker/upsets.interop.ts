import { test } from 'vitest'
import { compareUpset } from './upset-rig.ts'

test('an emptied Redis repeats no call and loses none, as with Celery', async () => {
  await compareUpset({ broker: 'rabbitmq', emptiesRedis: true })
}, 300_000)
