import { Celeriac } from '@celeriac/tasks'
import { expect } from 'vitest'
import type { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'

/** A new scheduler lists the workers of both versions, and reaches each through its own queue. */
export async function checkMixedFleet(api: ApiClient): Promise<void> {
  const workers = await until(async () => {
    const { items, summary } = await api.json('GET', '/api/v1/workers?search=celeriac.local')
    expect(summary).toMatchObject({ workers: 2, paused: 0 })
    return items
  })
  for (const { name } of workers)
    expect(await api.json('GET', `/api/v1/workers/${encodeURIComponent(name)}`)).toMatchObject({
      state: 'online',
    })
  const paused = 2
  const host = JSON.stringify({ kind: 'host', name: workers[0].name.split('@')[1] })
  expect(await api.json('POST', '/api/v1/worker-pauses', host)).toMatchObject({
    paused,
    unanswered: [],
  })
  expect(await api.json('POST', '/api/v1/worker-pauses/resume', host)).toMatchObject({ resumed: paused })
}

/** Stores a revocation that nobody broadcasts. The returned function waits until every worker has learnt it. */
export async function leaveUnsentRevocation(
  api: ApiClient,
  sql: (text: string) => Promise<unknown>,
  env: Readonly<Record<string, string>>,
): Promise<() => Promise<void>> {
  await api.json('POST', '/api/v1/task-revocations', JSON.stringify({ ids: ['sent'] }))
  await sql(`update task_calls set task_id = 'unsent' where task_id = 'sent'`)
  return async () => {
    const app = new Celeriac({
      broker: env['CELERIAC_AMQP_URL'],
      prefix: env['CELERIAC_QUEUE_PREFIX'],
      backend: 'disabled://',
    })
    try {
      await until(async () => {
        const lists = [...(await app.control.request('revoked')).values()]
        expect(lists.map((ids) => ids.includes('sent'))).toEqual([true, true])
        expect(lists.filter((ids) => ids.includes('unsent'))).toHaveLength(2)
      })
    } finally {
      await app.stop()
    }
  }
}
