import { expect } from 'vitest'
import { ensurePrometheus } from '../../scripts/prometheus.mjs'
import { PrometheusServer } from '../deploy/prometheus-server.ts'
import type { Fleet, Member } from '../support/fleet.ts'
import { until } from '../support/until.ts'
import { OpenLoad } from './open-load.ts'
import type { Outages } from './outages.ts'

// A download blocks this process and the fleet's proxies in it, so it must end before the fleet starts.
const { prometheus } = ensurePrometheus()
const model = 'iris-kmeans'
const row = { sepal_len: 5, sepal_width: 3, petal_len: 1, petal_width: 1 }
const tensor = { name: 'rows', shape: [1, 4], datatype: 'FP64', data: Object.values(row) }
const requests = {
  [`/api/v1/models/${model}/predict?timeout=60`]: { rows: [row] },
  [`/v2/models/${model}/infer?timeout=60`]: { inputs: [tensor] },
  [`/invocations?model=${model}&timeout=60`]: { dataframe_records: [row] },
  [`/v2/models/${model}/ready`]: undefined,
  '/v2/health/ready': undefined,
  '/readyz?for=predictions': undefined,
}

async function send({ url }: Member, path: string, token: string, body?: object) {
  const answer = await fetch(url + path, {
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  })
  return { status: answer.status, text: await answer.text() }
}

async function expectAnswers(scheduler: Member, token: string): Promise<void> {
  for (const [path, body] of Object.entries(requests)) {
    const { status, text } = await send(scheduler, path, token, body)
    expect(status, `${path}: ${text}`).toBe(200)
  }
}

/** Predicts in every protocol with ordinary tokens, while Prometheus watches the fleet with the shipped rules. */
export class DatabaseDrill {
  #fleet: Fleet
  #prometheus: PrometheusServer
  #load: OpenLoad
  #viewer: string
  #revoked: string

  async start({ fleet, otherRuns }: Outages): Promise<void> {
    this.#fleet = fleet
    const scheduler = fleet.schedulers[0]!
    const { api } = scheduler
    const createToken = (wish: object) =>
      api.json<{ secret: string; token: { id: string } }>('POST', '/api/v1/tokens', JSON.stringify(wish))
    this.#viewer = (await createToken({ name: 'viewer', role: 'viewer', scopes: ['read'] })).secret
    const predictor = await createToken({ name: 'shop', models: [model] })
    const leaked = await createToken({ name: 'leaked', role: 'viewer', scopes: ['read'] })
    const hostsOf = (members: readonly Member[]) => members.map(({ url }) => new URL(url).host)
    this.#prometheus = await PrometheusServer.start({
      command: prometheus,
      token: this.#viewer,
      targets: { 'celeriac-scheduler': hostsOf(fleet.schedulers), 'celeriac-worker': hostsOf(fleet.workers) },
      speedUp: 10,
    })
    const training = await api.json<{ train_task_id: string }>('POST', '/api/train', '{"cluster_number": 3}')
    otherRuns.push({ id: training.train_task_id })
    await api.waitFor(training.train_task_id, ['succeeded'])
    await until(async () =>
      expect(await this.#prometheus.query('up == 1')).toHaveLength(fleet.members.length),
    )
    this.#revoked = leaked.secret
    expect((await send(scheduler, '/metrics', leaked.secret)).status).toBe(200)
    await api.request('DELETE', `/api/v1/tokens/${leaked.token.id}`)
    this.#load = new OpenLoad(async () => async () => {
      for (const token of [predictor.secret, this.#viewer]) await expectAnswers(scheduler, token)
    })
    await this.#load.resumedAfter(0)
    // The other schedulers learn of the model and the revocation in the background.
    for (const other of fleet.schedulers.slice(1))
      await until(async () => {
        expect((await send(other, '/metrics', leaked.secret)).status).toBe(401)
        expect((await send(other, '/metrics', this.#viewer)).text).toContain('findModelRoute')
      })
  }

  /** Waits until the database has been gone for longer than any token is cached. */
  async expectOnlyPredictionsAndScrapes(): Promise<void> {
    const scheduler = this.#fleet.schedulers[0]!
    await expect
      .poll(async () => (await send(scheduler, '/api/v1/algorithms', this.#viewer)).status)
      .toBe(503)
    expect((await send(scheduler, '/metrics', this.#revoked)).status).toBe(503)
    for (const each of this.#fleet.schedulers) {
      expect((await send(each, '/metrics', this.#viewer)).status).toBe(200)
      // Only the first scheduler has been asked for the model before.
      await expectAnswers(each, this.#viewer)
    }
    await this.expectNoFailedPrediction()
  }

  async expectNoFailedPrediction(): Promise<void> {
    await this.#load.resumedAfter(performance.now())
    expect(this.#load.lost).toEqual([])
  }

  /** Waits for the alert and returns its labels. No other may have fired since `since`, and no other page may be pending. */
  async expectOnlyAlert(name: string, since: number): Promise<Readonly<Record<string, string>>> {
    const list = async (query: string) => (await this.#prometheus.query(query)).map(({ metric }) => metric)
    const listFired = () => list(`last_over_time(ALERTS{alertstate="firing"}[${Date.now() - since}ms])`)
    await expect.poll(listFired).not.toEqual([])
    await expect.poll(() => list('ALERTS{severity="critical"}')).toMatchObject([{ alertname: name }])
    const fired = await listFired()
    expect(fired).toMatchObject([{ alertname: name }])
    expect(await this.#prometheus.brokenRules()).toEqual([])
    return fired[0]!
  }

  async expectPagesToEnd(): Promise<void> {
    await expect.poll(() => this.#prometheus.query('ALERTS{severity="critical"}')).toEqual([])
  }

  async stop(): Promise<void> {
    await this.#load?.stop()
    await this.#prometheus?.stop()
  }
}
