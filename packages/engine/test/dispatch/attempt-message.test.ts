import { decodeTaskMessage, operatorAttemptOf } from '@celeriac/contracts'
import type { Delivery } from '@celeriac/core'
import { expect, test } from 'vitest'
import { parsed } from '../../../dag/test/document/documents.ts'
import { aResult, RunHarness } from '../../../core/test/builders.ts'
import type { EngineDeps } from '../../src/engine-deps.ts'
import { attemptMessage } from '../../src/dispatch/attempt-message.ts'

const deps = {
  name: 'test',
  topology: { eventQueue: () => 'events', executorQueue: () => 'local' },
  artifacts: { root: 'file:///a', attemptPrefix: () => 'file:///a/1' },
} as unknown as EngineDeps

test('an operator that joins two branches is told which one was skipped', () => {
  const branch = { algo_name: 'algo_local_sql', params: { query: 'SELECT 1 AS n' } }
  const dag = {
    operator_list: ['all', 'recent', 'join'],
    operator_rels: { all: [{ target: 'join' }], recent: [{ target: 'join', target_index: 1 }] },
    operator_details: {
      all: { ...branch, when: 'false' },
      recent: { ...branch, when: 'true' },
      join: { algo_name: 'algo_local_append', trigger_rule: 'none_failed' },
    },
  }
  const table = { type: 'Table', uri: 'file:///a/recent/0' } as const
  const harness = new RunHarness(parsed(JSON.stringify({ dag })).plan).start()
  harness.succeed('all.when', aResult({ skipped: 'false' }))
  harness.succeed('recent.when')
  harness.succeed('recent', aResult({ outputs: { '0': table } }))
  const sent = attemptMessage(harness.run, harness.task('join').ordinal, deps) as unknown as Delivery
  expect(operatorAttemptOf(decodeTaskMessage(sent)).inputs).toEqual({ '0': [], '1': [table] })
})

test('an operator is interrupted at its timeout, and killed five seconds later', () => {
  const { run } = new RunHarness([{ id: 'a', timeoutMs: 30_000 }]).start()
  const attempt = operatorAttemptOf(decodeTaskMessage(attemptMessage(run, 0, deps)))
  expect(attempt).toMatchObject({ softTimeLimitS: 30, timeLimitS: 35 })
})

test('an attempt with a lock has a version that earlier workers park, and one that keeps files has a work key', () => {
  const command = { algoName: 'algo_local_command', params: { keep: ['a'] }, lock: 'dbt' }
  const message = decodeTaskMessage(
    attemptMessage(new RunHarness([{ id: 'a', with: command }]).start().run, 0, deps),
  )
  expect(message.version).toBe(3)
  expect(operatorAttemptOf(message)).toMatchObject({
    lock: 'dbt',
    workKey: expect.stringMatching(/^\d+\.0\./),
  })
})
