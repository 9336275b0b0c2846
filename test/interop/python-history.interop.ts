import { describe, expect, test } from 'vitest'
import { checkRecords, usePluginApp } from './python-history.ts'

describe.each(['rabbitmq', 'redis'] as const)('the Python history plugin on %s', (kind) => {
  test('records every kind of end, without secrets', () => checkRecords(kind), 180_000)

  test('stores nothing without a recorder', async () => {
    const app = await usePluginApp(kind)
    expect((await app.send({ call: ['flaky'] })).stderr).toContain(
      'no Celeriac scheduler has declared the queue',
    )
    expect(await app.depths()).toEqual([])
  })
})
