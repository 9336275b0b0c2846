import { readFileSync } from 'node:fs'
import { ScriptedExecutor, succeeded } from '@celeriac/testkit'
import { describe, expect, test } from 'vitest'
import { connectionsSetting } from '../src/connections/connections-setting.ts'
import { withConnections } from '../src/connections/with-connections.ts'

const { cases, malformed } = JSON.parse(
  readFileSync(new URL('../../../test/data/allow-lists.json', import.meta.url), 'utf8'),
)
const listener = { onStarted: () => {}, onProgress: () => {}, onLog: () => {} }

describe.each([{ url: 'postgresql://db/shop' }, { command: ['echo'] }, { secret: 'dummy-secret' }])(
  '%j',
  (definition) => {
    const read = (list) => connectionsSetting.type.parse({ bank: JSON.stringify({ ...definition, ...list }) })

    test('a worker gives a connection only to the runs that its lists allow', async () => {
      for (const { list, owner, refusal } of cases) {
        const executor = withConnections(new ScriptedExecutor(succeeded), read(list))
        const attempt = {
          attemptId: 'a',
          outputPrefix: 'file:///a',
          connectionNames: ['bank'],
          ...(owner && { owner }),
        }
        const outcome = await executor.run(attempt, listener).outcome
        expect(outcome).toMatchObject(
          refusal === null
            ? { status: 'succeeded' }
            : { retryable: false, failure: { message: expect.stringContaining(refusal) } },
        )
        expect(executor.attempts.map(({ connections }) => connections)).toEqual(
          refusal === null ? [read({})] : [],
        )
      }
    })

    test.each(malformed)('the list %j is refused', (list) => {
      expect(() => read(list)).toThrow('must have lists of names')
    })
  },
)
