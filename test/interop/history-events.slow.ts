/** What two recorders make of the events of an unchanged Python worker. */
import { buildTopology } from '@celeriac/broker'
import { createMetrics, silentLogger, systemClock } from '@celeriac/runtime'
import { createPgStores } from '@celeriac/store'
import { Celeriac } from '@celeriac/tasks'
import { createTestDatabase, parseExposition, valueOf } from '@celeriac/testkit'
import { createTaskBroker, historyMetricTable, Recorder } from '@celeriac/task-history'
import { expect, onTestFinished, test } from 'vitest'
import { ownNames, StockCelery } from './stock-celery.ts'

test.each(['rabbitmq', 'redis'] as const)(
  'attempts are rebuilt from events on %s',
  { timeout: 240_000 },
  async (kind) => {
    const [names, database] = [await ownNames([], kind), await createTestDatabase()]
    onTestFinished(() => names.close().then(() => database.drop()))
    const { store, history } = createPgStores({ url: database.url })
    await store.start()
    onTestFinished(() => store.stop())
    const registry = createMetrics({ processMetrics: false })
    const deps = {
      topology: buildTopology({ prefix: names.prefix }),
      clock: systemClock,
      logger: silentLogger(),
    }
    for (const name of ['one', 'two']) {
      const taskBroker = createTaskBroker(names.broker, deps)
      const metrics = registry.register(historyMetricTable)
      const recorder = new Recorder({
        ...deps,
        history,
        taskBroker,
        name,
        metrics,
        broadcastsEvents: kind === 'redis',
      })
      onTestFinished(() => recorder.stop().then(() => taskBroker.stop()))
      await taskBroker.start().then(() => taskBroker.opened())
      await recorder.start()
    }
    const worker = await StockCelery.start(
      ['-E', '-c', '2', '--without-mingle', '--without-gossip', '-n', 'py@test'],
      { ...names.env, CELERIAC_TEST_BACKEND: 'cache+memory://' },
    )
    onTestFinished(() => worker.stop())
    const app = new Celeriac({
      broker: names.broker,
      prefix: names.prefix,
      backend: 'disabled://',
      history: false,
    })
    onTestFinished(() => app.stop())

    const expectCall = ({ id }, fields) =>
      expect.poll(() => history.findCalls([id]), { timeout: 60_000 }).toMatchObject([fields])
    const flaky = await Promise.all(Array.from({ length: 20 }, () => app.sendTask('tasks.flaky', [2])))
    const retried = { state: 'retrying', worker: 'py@test', error: { type: 'OSError', message: 'not yet' } }
    for (const call of flaky)
      await expectCall(call, {
        name: 'tasks.flaky',
        result: '2',
        attempts: [retried, retried, { state: 'succeeded' }],
      })
    await expectCall(await app.sendTask('tasks.add', [{ password: 'hunter2' }, 1]), {
      state: 'failed',
      args: "({'password': '***'}, 1)",
      error: { type: 'TypeError' },
    })
    await expectCall(await app.sendTask('nope', []), {
      state: 'failed',
      name: 'nope',
      reason: 'unknown_task',
    })
    const counted = await parseExposition(await registry.expose())
    const count = (outcome) =>
      valueOf(counted, 'history_event_outcomes_total', { task: 'tasks.flaky', outcome })
    expect([count('succeeded'), count('retried')]).toEqual([20, 40])
  },
)
