import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFinished, test } from 'vitest'
import { CallDisplay } from '../../src/history/call-display.ts'
import { HistoryPolicies } from '../../src/history/history-options.ts'

test.each(['s3cret%2Fab%2Bc+d%3D', 's3cret%2Fab%2Bc%20d%3D', 'czNjcmV0L2FiK2MgZD0=', 'zx81-token'])(
  'the encoded copy %s of a secret argument is masked',
  async (copy) => {
    const app = new Celeriac({ broker: 'memory://' })
    onTestFinished(() => app.stop())
    const policies = new HistoryPolicies({}, (await app.forWorker()).tasks)
    const kwargs = { token: 's3cret/ab+c d=', login: 'Bearer zx81-token' }
    const display = new CallDisplay({ task: 't', args: [], kwargs, headers: {} }, policies)
    expect(display.result(`GET /find/${copy}`)).toBe("'GET /find/***'")
  },
)
