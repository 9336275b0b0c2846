import { createMessageCodec, encodeTaskCall, newCall } from '@celeriac/celery'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { tokenOf } from '../api/a-token.ts'
import { chainDocument, startApi, type Harness } from '../api/api-harness.ts'

let api: Harness
const codec = await createMessageCodec()
const sent: { id: string; of?: string; argsrepr: string; body: string }[] = []
const commands: unknown[] = []

beforeAll(async () => {
  api = await startApi()
  const { broker, deps } = api
  const consume = (queue, onDelivery) => broker.consume({ queue, prefetch: 0, noAck: true, onDelivery })
  await consume('celery', ({ headers: { id, celeriac_retry_of: of, argsrepr }, body }) =>
    sent.push({ id, of, argsrepr, body: Buffer.from(body).toString() }),
  )
  await broker.declarePrivateQueue({
    name: 'control',
    bindings: [{ exchange: deps.topology.controlExchange, routingKey: '' }],
  })
  await consume('control', ({ body }) => commands.push(JSON.parse(Buffer.from(body).toString()).arguments))
})
afterAll(() => api.close())

const get = async (path: string, options = {}) => (await api.call('GET', `/api/v1/${path}`, options)).body
const post = async (path: string, body: object = {}, at = api) =>
  (await at.call('POST', `/api/v1/${path}`, { type: 'application/json', body: JSON.stringify(body) })).body
const retriesOf = (id: string) => sent.filter(({ of }) => of === id).map((each) => each.id)
const audited = async (action: string) =>
  (await get('audit?limit=200')).items.filter((entry) => entry.action === action)

function failure(taskId: string, name: string, fields = {}) {
  const route = { exchange: '', routingKey: 'celery', serializer: 'json', compression: null }
  const { body, headers, contentType } = encodeTaskCall(
    newCall(taskId, name, [1], { token: 'hunter2' }),
    route,
    codec,
    0,
  )
  const message = JSON.stringify({
    body: Buffer.from(body).toString('base64'),
    headers,
    content_type: contentType,
  })
  const error = { type: 'ValueError', message: 'no', traceback: 'at line 1' }
  const call = { taskId, name, queue: 'celery', args: '(1,)', kwargs: "{'token': '***'}", message }
  return {
    ...call,
    source: 'record',
    attempt: 0,
    state: 'failed',
    at: Date.now() - 60_000,
    runtimeMs: 20,
    worker: 'w@1',
    error,
    ...fields,
  }
}
const record = (...reports: object[]) => api.deps.history.recordCalls(reports)

test('a call is shown with its attempts and relatives, never its message, and to viewers without arguments', async () => {
  await record(
    failure('shown', 'show', { state: 'retrying', rootId: 'shown' }),
    failure('shown', 'show', { attempt: 1, rootId: 'shown' }),
    failure('child', 'other', { rootId: 'shown', parentId: 'shown' }),
  )
  const call = await get('task-calls/shown')
  expect(call).toMatchObject({
    args: '(1,)',
    attempts: [{ state: 'retrying' }, { state: 'failed', error: { traceback: 'at line 1' } }],
    relatives: [{ id: 'child', parent_id: 'shown' }],
  })
  expect(call).not.toHaveProperty('message')
  const token = await tokenOf(api.store, 'viewer', {
    kind: 'session',
    role: 'admin',
    scopes: ['read', 'run', 'admin'],
  })
  expect(await get('task-calls/shown', { token })).toMatchObject({ args: null, kwargs: null })
  expect((await get('task-calls?name=show', { token })).items).toMatchObject([
    { id: 'shown', args: null, kwargs: null },
  ])
  expect((await get('task-calls?name=show&state=waiting,succeeded')).items).toEqual([])
  expect((await get('task-stats?name=show')).items).toMatchObject([
    { name: 'show', counts: { failed: 1, succeeded: 0 } },
  ])
  expect((await get('task-stats?interval_s=1')).detail).toContain('raise interval_s')
})

test('a running call shows its progress, and editors follow its log through a retry', async () => {
  const at = Date.now()
  const report = (attempt: number, state: string, count: number, texts: string[], fields = {}) => ({
    taskId: 'talks',
    source: 'record',
    worker: 'w',
    attempt,
    state,
    at: at + attempt * 1_000 + count,
    log: { count, lines: texts.map((text) => ({ at, level: 'INFO', text })) },
    ...fields,
  })
  const read = async (query = '') => {
    const { lines, attempt, next_offset: next, complete } = await get(`tasks/talks/logs${query}`)
    return [attempt, lines.map(({ text }) => text), next, complete]
  }
  await record(report(0, 'running', 1, ['a'], { result: "{'current': 40, 'total': 100}" }))
  expect(await get('tasks/talks')).toMatchObject({ state: 'PROGRESS', progress: { n: 40, percent: 40 } })
  expect(await read()).toEqual([1, ['INFO a'], 1, false])
  // A record may arrive after a later one.
  await record(report(0, 'retrying', 5, ['d', 'e']), report(0, 'running', 2, ['a', 'b']))
  await record(report(1, 'succeeded', 1, ['again']))
  expect(await read()).toEqual([2, ['INFO again'], 1, true])
  const gap = '2 earlier records are not kept'
  expect(await read('?attempt=1&offset=1')).toEqual([1, [gap, 'INFO d', 'INFO e'], 5, true])
  expect(await read('?attempt=1&offset=3&limit=1')).toEqual([1, ['INFO d'], 4, false])
  expect(await read('?attempt=1&before=end&limit=1')).toEqual([1, ['INFO e'], 5, true])
  const token = await tokenOf(api.store, 'viewer', { kind: 'session', role: 'viewer', scopes: ['read'] })
  expect((await get('tasks/talks/logs', { token })).code).toBe('AUTH_FORBIDDEN')
})

test('the task routes find a call that only the history knows, and cancel revokes it', async () => {
  await record(failure('ended', 'any'), {
    taskId: 'waits',
    source: 'record',
    attempt: 0,
    state: 'waiting',
    at: Date.now(),
  })
  expect(await get('tasks/ended')).toMatchObject({
    state: 'FAILURE',
    error: { message: 'ValueError: no', traceback: 'at line 1' },
  })
  expect(await get('tasks/ended/logs')).toMatchObject({ attempt: 1, lines: [], complete: true })
  expect((await post('tasks/ended/cancel')).code).toBe('CONFLICT_TASK_FINISHED')
  expect((await get('tasks/waits')).state).toBe('QUEUED')
  expect((await post('tasks/waits/cancel')).state).toBe('REVOKED')
  await expect
    .poll(() => commands)
    .toContainEqual(expect.objectContaining({ task_id: ['waits'], terminate: false, signal: 'SIGTERM' }))
})

test('concurrent and repeated requests retry a call once, and link the two calls', async () => {
  await record(failure('once', 'once'))
  await Promise.all([1, 2, 3].map(() => post('task-calls/once/retry')))
  const { outcome, retried_as: id } = await post('task-calls/once/retry')
  expect(outcome).toBe('unchanged')
  await expect.poll(() => retriesOf('once')).toEqual([id])
  expect(await get('task-calls/once')).toMatchObject({ state: 'failed', retried_as: id })
  expect(await get(`task-calls/${id}`)).toMatchObject({ state: 'waiting', retry_of: 'once', args: '(1,)' })
  expect(await audited('task.retry')).toMatchObject([{ target: 'once', details: { retried_as: id } }])
})

test('after a crash between publishing and settling, the call is not shown as retried and is sent again under the same id', async () => {
  await record(failure('crash', 'crash'))
  const { history } = api.deps
  const crashing = {
    ...history,
    claimCallRetries: (batch) => history.claimCallRetries({ ...batch, leaseMs: 0 }),
    recordCalls: () => Promise.reject(new Error('killed')),
  }
  const dying = await startApi({ store: api.store, history: crashing, taskBroker: api.broker })
  expect((await post('task-calls/crash/retry', {}, dying)).status).toBe(500)
  await dying.close()
  expect((await get('task-calls/crash')).retried_as).toBeNull()
  await expect.poll(async () => (await post('task-calls/crash/retry')).retried_as).toEqual(expect.any(String))
  const { retried_as: id } = await get('task-calls/crash')
  await expect.poll(() => retriesOf('crash')).toEqual([id, id])
})

test('a call whose queue is missing stays retryable', async () => {
  await record(failure('moved', 'moved', { queue: 'gone' }))
  expect(await post('task-calls/moved/retry')).toMatchObject({
    code: 'CONFLICT_TASK_RETRY',
    details: { reason: 'queue_missing' },
  })
  expect((await post('task-calls/moved/retry', { queue: 'celery' })).outcome).toBe('retried')
  expect((await post('task-calls/nothing/retry')).code).toBe('NOT_FOUND_TASK')
})

test('a filter is counted by a dry run, and continued by cursor past the calls that are refused', async () => {
  const many = Array.from({ length: 503 }, (_, index) =>
    failure(`many-${index}`, 'many', index < 500 ? { message: 'redacted' } : { at: Date.now() - 1_000 }),
  )
  await record(...many, failure('fine', 'many', { state: 'succeeded', error: undefined }))
  const [filter, entries] = [{ name: 'many' }, (await audited('task.retry')).length]
  expect(await post('task-retries', { filter, dry_run: true })).toMatchObject({
    matched: 503,
    next_cursor: expect.any(String),
  })
  const first = await post('task-retries', { filter })
  expect(new Set(first.items.map(({ reason }) => reason))).toEqual(new Set(['sensitive']))
  const cursor = first.next_cursor
  expect((await post('task-retries', { filter, cursor, dry_run: true })).items).toMatchObject(
    Array(3).fill({ outcome: 'retried', retried_as: null }),
  )
  expect(await audited('task.retry')).toHaveLength(entries)
  expect(await post('task-retries', { filter, cursor })).toMatchObject({
    items: { length: 3 },
    next_cursor: null,
  })
  await expect.poll(() => sent.filter(({ of }) => of?.startsWith('many-')).length).toBe(3)
  expect((await post('task-retries', { filter, dry_run: true })).matched).toBe(500)
  expect((await audited('task.retry'))[0].details.calls).toBe(3)
})

test('a revocation is stored and broadcast, also for an unknown id, until a worker reports the end', async () => {
  const { history } = api.deps
  await record(failure('done', 'stop'), failure('runs', 'stop', { state: 'running', error: undefined }))
  const request = { ids: ['done', 'runs', 'unknown'], terminate: true }
  await post('task-revocations', { ...request, dry_run: true })
  expect(await history.listRevocations(10)).not.toContain('runs')
  const { items } = await post('task-revocations', request)
  expect(items.map(({ outcome }) => outcome)).toEqual(['unchanged', 'revoked', 'revoked'])
  await expect
    .poll(() => commands)
    .toContainEqual(
      expect.objectContaining({ task_id: ['runs', 'unknown'], terminate: true, signal: 'SIGTERM' }),
    )
  expect(await history.listRevocations(10)).toEqual(expect.arrayContaining(['runs', 'unknown']))
  await record(failure('unknown', 'stop', { state: 'revoked', at: Date.now() }))
  expect(await history.listRevocations(10)).not.toContain('unknown')
})

test('without a history or a broker, the answer names the cause', async () => {
  await record(failure('later', 'later'))
  const off = await startApi({ store: api.store })
  const cut = await startApi({
    store: api.store,
    history: api.deps.history,
    taskBroker: { state: 'connecting' },
  })
  const answers = [
    await post('task-retries', { filter: {} }, off),
    await post('task-calls/later/retry', {}, cut),
    await post('task-revocations', { ids: ['x'] }, cut),
  ]
  await Promise.all([off.close(), cut.close()])
  expect(answers.map(({ code }) => code)).toEqual([
    'CONFLICT_HISTORY_OFF',
    'BROKER_UNAVAILABLE',
    'BROKER_UNAVAILABLE',
  ])
})

test('a call whose success is only in the result backend is shown as finished, and is not revoked', async () => {
  await record({ taskId: 'killed', source: 'record', attempt: 0, state: 'waiting', at: Date.now() })
  const meta = JSON.stringify({ status: 'SUCCESS', result: 'private' })
  const results = ['killed', 'unsampled'].map((taskId) => ({ taskId, status: 'SUCCESS', meta }))
  await api.taskResults.storeTaskResults({ results, expiresMs: null })
  const finished = { outcome: 'unchanged', reason: 'finished' }
  expect((await post('task-revocations', { ids: ['killed', 'unsampled'] })).items).toMatchObject([
    finished,
    finished,
  ])
  expect((await post('tasks/killed/cancel')).code).toBe('CONFLICT_TASK_FINISHED')
  expect(await get('task-calls/killed')).toMatchObject({
    state: 'succeeded',
    attempts: [{ state: 'succeeded' }],
    result: null,
    revoked_at: null,
  })
})

test('a retry refuses numbers that have lost digits, and warns of a parked message', async () => {
  await record(failure('poisoned', 'poisoned', { reason: 'poison' }))
  for (const body of ['{"args": [12345678901234567890]}', '{"kwargs": {"a": [{"b": -1e999}]}}']) {
    const answer = await api.call('POST', '/api/v1/task-calls/poisoned/retry', {
      type: 'application/json',
      body,
    })
    expect(JSON.stringify(answer.body)).toContain('would lose digits')
  }
  expect(await post('task-calls/poisoned/retry', { args: [Number.MAX_SAFE_INTEGER, 0.5] })).toMatchObject({
    outcome: 'retried',
    message: expect.stringContaining('celeriac parked replay'),
  })
})

test('an empty name is not said to hold control characters', async () => {
  const answer = await post('task-revocations', { filter: { name: '' } })
  expect(answer.code).toBe('VALIDATION_BODY_INVALID')
  expect(JSON.stringify(answer)).not.toContain('control characters')
})

test('a task is called with every digit of its numbers, and audited without its arguments', async () => {
  const [args, kwargs] = ['[3544790567247868102, 1.0]', '{"card": "4111"}']
  const { id } = await post('task-calls', {
    name: 'new',
    args_json: args,
    kwargs_json: kwargs,
    countdown_s: 60,
  })
  await expect
    .poll(() => sent.find((each) => each.id === id))
    .toMatchObject({
      body: expect.stringContaining('[[3544790567247868102,1.0],{"card":"4111"},'),
      argsrepr: '(3544790567247868102, 1.0)',
    })
  const call = await get(`task-calls/${id}`)
  expect(call).toMatchObject({ name: 'new', state: 'waiting', queue: 'celery', args: null })
  expect(Date.parse(call.eta) - Date.parse(call.sent_at)).toBe(60_000)
  const entries = await audited('task.call')
  expect(entries).toMatchObject([{ target: id, details: { task: 'new', queue: 'celery' } }])
  expect(JSON.stringify(entries)).not.toContain('card')
})

test.each([
  [{ name: 'celeriac.run_operator' }, 'task_reserved'],
  [{ name: 'celery.chain' }, 'task_reserved'],
  [{ name: 'refused', queue: 'celeriac.local' }, 'queue_reserved'],
  [{ name: 'refused', queue: 'other-prefix.celeriac.history' }, 'queue_reserved'],
  [{ name: 'refused', queue: 'unacked' }, 'queue_reserved'],
  [{ name: 'refused', queue: 'misspelt' }, 'queue_missing'],
])('the call %j is refused as %s, and is not recorded', async (request, reason) => {
  expect(await post('task-calls', request)).toMatchObject({ status: 400, details: { reason } })
  expect((await get(`task-calls?name=${request.name}`)).items).toEqual([])
})

test('recorded arguments are offered as JSON text to editors, and a retry keeps their digits', async () => {
  await record(
    failure('big', 'big', { args: '(3544790567247868102,)', kwargs: "{'a': None}" }),
    failure('masked', 'big'),
  )
  const { args_json, kwargs_json } = await get('task-calls/big')
  expect([args_json, kwargs_json]).toEqual(['[3544790567247868102]', '{"a":null}'])
  expect((await get('task-calls/masked')).args_json).toBeNull()
  const token = await tokenOf(api.store, 'viewer', { kind: 'session', role: 'viewer', scopes: ['read'] })
  expect(await get('task-calls/big', { token })).toMatchObject({ args_json: null, kwargs_json: null })
  const { retried_as: id } = await post('task-calls/big/retry', { args_json, kwargs_json })
  await expect
    .poll(() => sent.find((each) => each.id === id)?.body)
    .toContain('[[3544790567247868102],{"a":null},')
})

test('a chord that begins a workflow is found from its body, and a list says if it is sampled', async () => {
  await record(
    failure('first', 'member', { rootId: 'first', groupId: 'header' }),
    failure('last', 'member', { rootId: 'last', groupId: 'header' }),
    failure('body', 'body', { rootId: 'last', parentId: 'last' }),
  )
  expect((await get('task-calls/body')).root_group_id).toBe('header')
  expect((await get('task-calls?group_id=header')).items).toHaveLength(3)
  await api.deps.history.addUnrecordedCalls([
    { batchId: 'b', at: Date.now(), name: 'member', queue: 'celery', worker: 'w@1', count: 9 },
  ])
  expect((await get('task-calls?search=MEMB')).is_sampled).toBe(true)
  expect((await get('task-calls?search=MEMB&state=failed')).is_sampled).toBe(false)
})

test("the call of an operator's attempt names its run and operator", async () => {
  const document = { type: 'text/yaml', body: chainDocument(['load', 'report'], 'nightly') }
  const { id } = (await api.call('POST', '/api/v1/runs', document)).body
  await api.engine.apply(id, { type: 'run_created' })
  await api.engine.succeed(id, 0)
  const { attemptId } = (await api.store.findRunOutline(id)).tasks[1]
  await record(failure(attemptId, 'report', { rootId: id }))
  expect((await get(`task-calls/${attemptId}`)).run).toEqual({
    id,
    dag_name: 'nightly',
    operator_id: 'report',
  })
})

test('an operator’s call without a message is retried only if detached, and revoked with a warning', async () => {
  const document = { type: 'text/yaml', body: chainDocument(['charge'], 'billing') }
  const { id: rootId } = (await api.call('POST', '/api/v1/runs', document)).body
  await api.engine.apply(rootId, { type: 'run_created' })
  const [{ attemptId }] = (await api.store.findRunOutline(rootId)).tasks
  const event = { source: 'event', rootId, kwargs: '{}', message: undefined }
  await record(
    failure('earlier', 'charge', event),
    failure('sent-by-it', 'charge', { ...event, parentId: 'earlier' }),
    failure(attemptId, 'charge', { ...event, state: 'running' }),
  )
  const retry = async (options: object) =>
    (
      await post('task-retries', {
        ids: ['earlier', 'sent-by-it'],
        from_repr: true,
        dry_run: true,
        ...options,
      })
    ).items
  expect(await retry({})).toMatchObject([{ reason: 'part_of_run' }, { outcome: 'retried' }])
  expect(await retry({ detach: true })).toMatchObject([{ outcome: 'retried' }, { outcome: 'retried' }])
  const { items } = await post('task-revocations', { ids: [attemptId], terminate: true, dry_run: true })
  expect(items).toMatchObject([{ outcome: 'revoked', message: expect.stringMatching(/^it is an operator/) }])
})

test('error_type selects exactly one class', async () => {
  const ofType = (type: string) => failure(type, 'card', { error: { type, message: 'no', traceback: null } })
  await record(ofType('Exception'), ofType('CardException'))
  expect((await get('task-calls?error_type=Exception')).items).toMatchObject([{ id: 'Exception' }])
  const filter = { name: 'card', error_type: 'Exception' }
  expect((await post('task-retries', { filter, dry_run: true })).matched).toBe(1)
})

test('an error that was not masked is hidden, whether it arrives before or after the secret arguments', async () => {
  const failed = (id: string) => failure(id, 'login', { source: 'event', message: undefined })
  const received = (id: string) => ({ ...failed(id), state: 'waiting', error: undefined, secrets: 'found' })
  for (const report of [failed('early'), received('early'), received('late'), failed('late')])
    await record(report)
  for (const id of ['early', 'late'])
    expect((await get(`task-calls/${id}`)).attempts).toMatchObject([
      { error: { message: '***', traceback: null } },
    ])
})

test('plain args and kwargs keep their floats and their order', async () => {
  const body = '{"name": "new", "args": [2.0, 2], "kwargs": {"by": {"9": 1, "2": 1}}}'
  const { id } = (await api.call('POST', '/api/v1/task-calls', { type: 'application/json', body })).body
  await expect.poll(() => sent.find((each) => each.id === id)).toBeDefined()
  expect(sent.find((each) => each.id === id)?.body).toContain('[[2.0,2],{"by":{"9":1,"2":1}},')
})

const changeOf = async (id: string) => (await get('task-changes')).items.find((each) => each.id === id)

test('with background, one request retries the calls of all pages, and the outcome is listed and audited', async () => {
  await record(...Array.from({ length: 520 }, (_, n) => failure(`behind-${n}`, 'behind')))
  const { change_id: id } = await post('task-retries', { filter: { name: 'behind' }, background: true })
  await expect
    .poll(() => changeOf(id), { timeout: 60_000 })
    .toMatchObject({ state: 'finished', groups: [{ count: 520 }] })
  await expect.poll(() => sent.filter(({ of }) => of?.startsWith('behind-'))).toHaveLength(520)
  const entries = (await audited('task.retry')).filter(({ details }) =>
    details.task_ids?.[0].startsWith('behind-'),
  )
  expect(new Set(entries.map(({ details }) => details.calls))).toEqual(new Set([500, 20]))
})
