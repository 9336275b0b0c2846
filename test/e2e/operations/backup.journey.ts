import { createAmqpBroker } from '@celeriac/broker'
import { encodeStarted } from '@celeriac/contracts'
import type { Delivery } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { dataSet, useTestRedis } from '@celeriac/testkit'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { finalStates, type ApiClient } from '../../support/api-client.ts'
import { Platform, type Mode } from '../../support/platform.ts'
import { runCommand } from '../../support/processes.ts'

const training = `
name: kept
dag:
  operator_list: [read, train, deploy]
  operator_rels:
    read: [{target: train, source_index: 0, target_index: 0}]
    train: [{target: deploy, source_index: 0, target_index: 0}]
  operator_details:
    read: {algo_name: algo_local_read_file, params: {data_id: 1}}
    train: {algo_name: algo_local_model_linear, params: {x_cols: [AGE], y_col: LIMIT_BAL}}
    deploy: {algo_name: algo_local_model_deploy, params: {name: kept, alias: champion}}
`

const reading = `
name: in-flight
dag:
  operator_list: [read]
  operator_rels: {}
  operator_details:
    read: {algo_name: algo_local_read_file, params: {data_id: 1}}
`

const ownTraining = `
name: own
dag:
  operator_list: [train, use, deploy]
  operator_rels:
    train:
      - {target: use, source_index: 0, target_index: 0}
      - {target: use, source_index: 1, target_index: 1}
      - {target: deploy, source_index: 2, target_index: 0}
  operator_details:
    train:
      algo_name: python
      params:
        inputs: []
        outputs: [{name: folder, type: Files}, {name: rule, type: Object}, {name: model, type: Model}]
        code: |
          from pathlib import Path
          import pandas as pd
          from celeriac import Model

          class Rule:
              def __init__(self, factor):
                  self.factor = factor
              def predict(self, rows):
                  return rows.AGE * self.factor

          def run(inputs, params, ctx):
              for step in range(2):
                  ctx.metric("loss", 0.5**step, step=step)
              Path("loss.svg").write_text("<svg/>")
              ctx.file("loss.svg")
              Path("weights/layer").mkdir(parents=True)
              Path("weights/layer/.bias").write_text("7")
              return "weights", Rule(3), Model.from_object(Rule(1.5), sample=pd.DataFrame({"AGE": [21, 40]}))
    use:
      algo_name: python
      params:
        inputs: [{name: folder, type: Files}, {name: rule, type: Object}]
        outputs: []
        code: |
          def run(inputs, params, ctx):
              ctx.metric("bias", int((inputs[0] / "layer/.bias").read_text()))
              ctx.metric("factor", inputs[1].factor)
    deploy: {algo_name: algo_local_model_deploy, params: {name: own, alias: champion}}
`

async function runToSuccess(api: ApiClient, document: string) {
  const run = await api.waitFor((await api.submit(document)).id, finalStates)
  expect(run.state, JSON.stringify(run.operators.map(({ error }) => error))).toBe('succeeded')
  return run
}

/** Reads the curve and the kept file of a run of `ownTraining`, and reruns the step that takes its Files and Object. */
async function expectOwnOutputs(api: ApiClient, id: string): Promise<void> {
  const tracking = `/api/v1/runs/${id}/operators/train/tracking`
  expect(await api.json('GET', `${tracking}/curve?name=loss`)).toHaveProperty('points', [
    [0, 1],
    [1, 0.5],
  ])
  expect(await (await api.request('GET', `${tracking}/file?name=loss.svg`)).text()).toBe('<svg/>')
  await api.json('POST', `/api/v1/runs/${id}/rerun`, JSON.stringify({ from: 'use' }))
  expect((await api.waitFor(id, finalStates)).operators).toMatchObject([
    { id: 'train', attempt: 1 },
    { id: 'use', attempt: 2, state: 'succeeded', metrics: { bias: 7, factor: 3 } },
    { id: 'deploy', attempt: 1 },
  ])
}

/** Leaves one run queued and one running, in the hands of a consumer that takes their messages with it at `lose`. */
async function holdRuns(platform: Platform, worker: string) {
  for (const each of platform.workers) await each.stop()
  const { amqpUrl: url, topology, api } = platform
  const broker = createAmqpBroker({ url, topology, name: 'test', logger: silentLogger() })
  await broker.start()
  onTestFinished(() => broker.stop())
  const held: Delivery[] = []
  await broker.consume({
    queue: topology.executorQueue('local'),
    prefetch: 10,
    onDelivery: (each) => held.push(each),
  })
  const ids = [(await api.submit(reading)).id, (await api.submit(reading)).id]
  await expect.poll(() => held.length, { timeout: 60_000 }).toBeGreaterThan(1)
  await broker.publish([
    encodeStarted(held[0]!.correlationId!, held[0]!.replyTo!, { worker, startedAt: Date.now() }),
  ])
  const states = () => Promise.all(ids.map(async (id) => (await api.run(id)).operators[0]?.state))
  await expect.poll(states, { timeout: 60_000 }).toEqual(expect.arrayContaining(['queued', 'running']))
  const lose = async (): Promise<void> => {
    for (const delivery of held) delivery.ack()
    await broker.stop()
  }
  return { ids, lose }
}

async function setup(mode: Mode) {
  const platform = await Platform.create(mode)
  if (mode === 'embedded') {
    // A call cannot wait in the in-memory broker.
    const redis = await useTestRedis()
    onTestFinished(() => redis.close())
    platform.env['CELERIAC_TASK_BROKER_URL'] = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  }
  onTestFinished(() => platform.destroy())
  await platform.start({ concurrency: 1 })
  await platform.api.uploadFile('id=1&name=credit', dataSet('UCI_Credit_Card'))
  const run = await runToSuccess(platform.api, training)
  const stop = async () => {
    for (const each of [...platform.workers, ...platform.schedulers.map(({ process }) => process)])
      await each.stop()
  }
  const succeed = async (command: string) => {
    const { code, stdout, stderr } = await runCommand(
      [command, join(platform.scratchDir, 'copy')],
      platform.env,
    )
    expect(code, stderr).toBe(0)
    return stdout
  }
  const predict = async (model: string) => {
    const body = JSON.stringify({ rows: [{ AGE: 30 }] })
    return (
      await platform.api.json<{ predictions: unknown[] }>('POST', `/api/v1/models/${model}/predict`, body)
    ).predictions
  }
  return { platform, run, stop, succeed, predict }
}

test.each<Mode>(['distributed', 'embedded'])(
  '%s: runs, data, models and calls are restored',
  async (mode) => {
    const { platform, run, stop, succeed, predict } = await setup(mode)
    const predictions = await predict('kept')
    // Both modes copy artifacts in the same way, so one of them is enough.
    const own = mode === 'embedded' ? await runToSuccess(platform.api, ownTraining) : null
    const inFlight = mode === 'distributed' ? await holdRuns(platform, run.operators[0]!.worker!) : null
    // On RabbitMQ the call needs the default queue, which `holdRuns` has declared.
    const call = await platform.api.json<{ id: string }>('POST', '/api/v1/task-calls', '{"name": "kept"}')
    if (mode === 'embedded') await stop()
    await succeed('backup')
    await stop()
    await inFlight?.lose()

    await rm(platform.dataDir, { recursive: true })
    if (mode === 'distributed')
      await platform.withDatabase((client) => client.query('drop schema celeriac cascade'))
    expect(await succeed('restore')).toContain('calls that were waiting: 1;')
    await platform.start({ concurrency: 1 })

    expect(await platform.api.run(run.id)).toEqual(run)
    expect(await predict('kept')).toEqual(predictions)
    expect(await platform.api.json('GET', '/api/v1/task-calls')).toMatchObject({
      items: [{ id: call.id, name: 'kept' }],
    })
    if (own) {
      expect(await predict('own')).toEqual([{ predict_result: 45 }])
      await expectOwnOutputs(platform.api, own.id)
    }
    await runToSuccess(platform.api, training)
    for (const id of inFlight?.ids ?? [])
      expect(await platform.api.waitFor(id, finalStates)).toMatchObject({
        state: 'succeeded',
        operators: [{ attempt: 1 }],
      })
  },
)
