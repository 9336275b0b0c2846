/** Starts the careless work, and gives every route something to show. */
import { Celeriac, chain, chord } from '@celeriac/tasks'
import amqp from 'amqplib'
import { expect } from 'vitest'
import { finalStates, type ApiClient } from '../../support/api-client.ts'
import type { Platform } from '../../support/platform.ts'
import { until } from '../../support/until.ts'
import { marker, type Canaries } from './canaries.ts'
import { cached, child, configuredSecrets, fetchedSecrets, waiting } from './documents.ts'
import type { Receivers } from './receivers.ts'

export interface Scene {
  readonly platform: Platform
  readonly admin: ApiClient
  readonly viewer: ApiClient
  readonly canaries: Canaries
  readonly receivers: Receivers
  /** The names of the variables that hold secrets. */
  readonly variables: readonly string[]
}

export const post = <T = { id: string }>(api: ApiClient, path: string, body: object): Promise<T> =>
  api.json<T>('POST', path, JSON.stringify(body))

/** Returns what a viewer saw of the runs' event streams while they ran, with a preview, and the id of the run that fetches tokens. */
export async function runDags({ admin, viewer, canaries, receivers, variables }: Scene) {
  for (const name of ['operator', 'child', 'waiting', 'task'])
    receivers.tokens.set(name, canaries.plantPlain(`token fetched by a sensitive operator (${name})`))
  const watch = async (id: string): Promise<string> => {
    const events = await (await viewer.request('GET', `/api/v1/runs/${id}/events`)).text()
    const { operators } = await admin.waitFor(id, finalStates)
    // An operator that ends otherwise than planned may not have got to spill anything.
    for (const { id: name, state, error } of operators)
      expect(state, `${name}: ${error?.message}`).toBe(
        /fails|refused|query/.test(name) ? 'failed' : 'succeeded',
      )
    return events
  }
  const submit = async (document: object): Promise<string> =>
    (await admin.submit(JSON.stringify(document))).id
  await admin.json('POST', '/api/v1/dags', JSON.stringify(child), 'application/yaml')
  await admin.json('PATCH', `/api/v1/pools/${marker}`, JSON.stringify({ weight: 1 }))
  await submit(waiting)
  const fetched = await submit(fetchedSecrets(`http://${receivers.httpHost}/token/task`))
  const seen = await Promise.all([watch(fetched), submit(configuredSecrets(variables)).then(watch)])
  await post(admin, `/api/v1/runs/${fetched}/rerun`, { from: 'use' })
  seen.push(await watch(fetched))
  seen.push(await submit(cached).then(watch))
  const again = await submit(cached)
  seen.push(await watch(again))
  expect((await admin.run(again)).operators[0]).toMatchObject({ reuse: { kind: 'hit' } })
  const preview = await admin.json<object>(
    'POST',
    '/api/v1/dags/validate/data?code=true',
    JSON.stringify(cached),
    'application/yaml',
  )
  expect(preview).toMatchObject({ operators: [{ state: 'previewed', outputs: [{ row_count: 1 }] }, {}] })
  const dry = await admin.json<{ id: string }>(
    'POST',
    '/api/v1/runs?dry_run=true',
    JSON.stringify(cached),
    'application/yaml',
  )
  await admin.waitFor(dry.id, finalStates)
  const partial = await admin.json<{ id: string }>(
    'POST',
    `/api/v1/runs?only=use&reuse=${again}`,
    JSON.stringify(cached),
    'application/yaml',
  )
  seen.push(JSON.stringify(preview), await watch(partial.id))
  return { events: seen.join('\n'), fetched }
}

export async function callTasks({ platform, admin, canaries, receivers, variables }: Scene): Promise<void> {
  const { prefix } = platform.topology
  const app = new Celeriac({ broker: platform.amqpUrl, backend: platform.databaseUrl, prefix })
  const secret = (place: string): string => canaries.plant(`argument of a sensitive task (${place})`)
  const call = (task: string, ...args: (string | boolean)[]) => app.signature(task, { args })
  receivers.tokens.set('result', canaries.plant('result of a sensitive task'))
  try {
    const signatures = [
      ...variables.flatMap((name) => [false, true].map((fails) => call(`${marker}.variable`, name, fails))),
      call('plain.returns', marker),
      call('sensitive.returns', secret('returned')),
      call('sensitive.fails', secret('thrown')),
      call('sensitive.strict', secret('invalid')),
      call('sensitive.fetches', `http://${receivers.httpHost}/token/result`),
      chain(call('sensitive.returns', secret('chain')), call('plain.returns'), call('plain.fails')),
      chord([call('sensitive.returns', secret('chord')), call('plain.returns')], call('plain.returns')),
      chord([call('sensitive.fails', secret('failed chord')), call('plain.returns')], call('plain.returns')),
      chain(call('sensitive.fails', secret('failed chain')), call('plain.returns')),
      call('sensitive.returns', secret('callback')).link(call('plain.fails')),
      call('sensitive.fails', secret('errback')).onError(call('plain.returns')),
    ]
    const results = await Promise.all(signatures.map((signature) => app.apply(signature)))
    await Promise.allSettled(results.map((result) => result.get({ timeout: 120_000 })))
    // It runs until the test ends, so the worker lists it as active.
    await app.apply(
      call(
        'sensitive.fetches',
        `http://${receivers.httpHost}/hold?${canaries.plantPlain('argument of a running sensitive task')}`,
      ),
    )
  } finally {
    await app.stop()
  }
  const target = { task: 'sensitive.fails', args: [secret('schedule')], kwargs: {} }
  await post(admin, '/api/v1/schedules', { name: marker, when: { cron: '0 0 1 1 *' }, target })
  await post(admin, `/api/v1/schedules/${marker}/trigger`, {})
  await post(admin, '/api/v1/task-calls', { name: 'sensitive.fails', args: [secret('API')] })
  await post(admin, '/api/v1/task-revocations', { ids: ['never-sent'], background: true })
  await publishUnreadable(platform, canaries.plantPlain('argument of a sensitive task (parked)'))
  await until(async () => {
    if (!receivers.requests.some(({ path }) => path === '/hold')) throw new Error('the task has not started')
  })
}

async function publishUnreadable({ amqpUrl, topology }: Platform, secret: string): Promise<void> {
  const connection = await amqp.connect(amqpUrl)
  const channel = await connection.createConfirmChannel()
  const headers = { id: crypto.randomUUID(), task: 'sensitive.returns', argsrepr: `('${secret}',)` }
  const properties = { headers, contentType: 'application/json', contentEncoding: 'utf-8' }
  channel.sendToQueue(topology.celeryQueue, Buffer.from(`[[${secret}], {}, {}]`), properties)
  await channel.waitForConfirms()
  await connection.close()
}

/** Returns the ids that no list shows. */
export async function fillCatalogs({ admin, viewer }: Scene): Promise<{ bundle: string; training: string }> {
  await post(viewer, '/api/v1/tokens', { name: marker })
  const bundle = await post(admin, '/api/v1/bundles', { files: { 'step.py': `# ${marker}` } })
  const { train_task_id: training } = await post<{ train_task_id: string }>(admin, '/api/train', {
    cluster_number: 2,
  })
  await admin.waitFor(training, ['succeeded'])
  await post(admin, '/api/v1/connections/check', {})
  await post(admin, '/api/v1/worker-pauses', { kind: 'host', name: 'spare', reason: marker })
  return { bundle: bundle.id, training }
}
