import {
  createMessageCodec,
  decodeTaskCall,
  encodeTaskCall,
  markTakesFailure,
  newCall,
  nodeToDict,
  planApply,
  serializerNames,
  stepFailedName,
  takesFailure,
} from '@celeriac/celery'
import { chain, chord, group, signature } from '@celeriac/queue'
import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { planRetry } from '../../src/failures/retry/retry-plan.ts'

const codec = await createMessageCodec({ accept: serializerNames })
const retryId = randomUUID()
const json = { exchange: '', routingKey: 'jobs', serializer: 'json', compression: null }

const recorded = (fields = {}) => ({
  taskId: 'old',
  name: 'add',
  queue: 'jobs',
  state: 'failed',
  source: 'record',
  rootId: 'old',
  parentId: null,
  args: null,
  kwargs: null,
  message: null,
  ...fields,
})

function failed(call, route = {}, overrides = {}) {
  const { body, contentType, contentEncoding, headers, priority } = encodeTaskCall(
    call,
    { ...json, ...route },
    codec,
    0,
  )
  const message = {
    body: Buffer.from(body).toString('base64'),
    content_type: contentType,
    content_encoding: contentEncoding,
    headers,
    priority,
    ...overrides,
  }
  return recorded({
    taskId: call.id,
    name: call.task,
    rootId: call.rootId,
    parentId: call.parentId,
    message: JSON.stringify(message),
  })
}

const plan = (call, options = {}) => planRetry(call, { detach: false, from_repr: false, ...options }, '')
const retry = (call, options = {}) => decodeTaskCall(plan(call, options).toMessage(retryId), codec)
const bodyText = (call, options = {}) => Buffer.from(plan(call, options).toMessage(retryId).body).toString()
const add = newCall('old', 'add', [1, 2], { token: 'secret' })
const step = (name: string) => signature(name, [])

function firstCallOf(canvas) {
  const { steps } = planApply(
    canvas.toJSON(),
    { options: {} },
    { newId: () => randomUUID(), replyTo: 'caller', current: null },
  )
  return steps.find(({ kind }) => kind === 'publish').call
}

test('a retry is a new call that is due now, with the arguments, limits and headers of the old one', () => {
  const past = '2020-01-01T00:00:00+00:00'
  const headers = {
    tenant: 'a',
    celeriac_returns: 15,
    celeriac_debounce_sent: '1',
    'x-delivery-count': 5,
    CC: ['other'],
  }
  const old = {
    ...add,
    retries: 3,
    eta: past,
    expires: past,
    replyTo: 'gone',
    group: 'g',
    priority: 5,
    timelimit: [9, 8],
    headers,
  }
  const call = retry(failed(old, { compression: 'gzip' }))
  expect(call).toMatchObject({
    id: retryId,
    rootId: retryId,
    retries: 0,
    eta: null,
    expires: null,
    replyTo: null,
    group: null,
  })
  expect(call).toMatchObject({ args: [1, 2], kwargs: { token: 'secret' }, priority: 5, timelimit: [9, 8] })
  expect(call.headers).toEqual({ tenant: 'a', celeriac_retry_of: 'old' })
})

test('a step of a workflow keeps its root and parent', () => {
  expect(retry(failed({ ...add, rootId: 'root', parentId: 'parent' }))).toMatchObject({
    rootId: 'root',
    parentId: 'parent',
  })
})

test.each(['json', 'msgpack', 'yaml'])(
  'the remaining steps get new ids, the same each time: %s',
  (serializer) => {
    const old = firstCallOf(chain(step('a'), chord([step('b'), step('c')], step('d')), step('e')))
    const call = failed(old, { serializer, compression: 'zstd' })
    const idsOf = ({ chain: steps }) => JSON.stringify(steps).match(/(?<="(?:task|group)_id":")[^"]+/g)
    const [before, after] = [idsOf(old), idsOf(retry(call))]
    expect(after.filter((id) => before.includes(id))).toEqual([])
    expect(after.map((id) => after.indexOf(id))).toEqual(before.map((id) => before.indexOf(id)))
    expect(retry(call)).toEqual(retry(call))
    expect(plan(call).warning === null).toBe(serializer === 'json')
  },
)

test.each([
  ['yaml', 'utf8', '- - 1.0\n  - 2\n  - 0.5\n'],
  ['msgpack', 'hex', '93cb3ff0000000000000cf0000000000000002cb3fe0000000000000'],
])('a whole float stays one in new and in kept arguments: %s', (serializer, encoding, written) => {
  const old = firstCallOf(chain(step('a'), step('b')))
  const bodyOf = (call, options) => Buffer.from(plan(call, options).toMessage(retryId).body)
  const given = bodyOf(failed(old, { serializer }), { args_json: '[1.0, 2, 0.5]' })
  const kept = bodyOf(failed(old, { serializer }, { body: given.toString('base64') }))
  for (const body of [given, kept]) expect(body.toString(encoding)).toContain(written)
})

test('floats, large integers and arguments that look like ids survive new ids for the steps', () => {
  const next = '{"task":"b","args":[2.0],"kwargs":{"task_id":"next"},"options":{"task_id":"next"}}'
  const body = Buffer.from(`[[1.0,9007199254740993],{},{"chain":[${next}]}]`).toString('base64')
  const text = bodyText(failed(add, {}, { body }))
  expect(text).toContain(
    '[[1.0,9007199254740993],{},{"chain":[{"task":"b","args":[2.0],"kwargs":{"task_id":"next"}',
  )
  expect(text).not.toContain('"options":{"task_id":"next"}')
})

test.each([
  ['a member', chord([step('a'), step('b')], step('c'))],
  ['the first step of a member', chord([chain(step('a'), step('b')), step('c')], step('d'))],
  [
    'a step before an inner chord',
    chord([chain(step('a'), chord([step('b'), step('c')], step('d'))), step('e')], step('f')),
  ],
])('%s of a chord is retried only alone', (_, canvas) => {
  const call = failed(firstCallOf(canvas))
  expect(plan(call)).toBe('chord_member')
  expect(retry(call, { detach: true })).toMatchObject({ task: 'a', chain: null, chord: null, group: null })
})

test('a member of a plain group is retried', () => {
  expect(retry(failed(firstCallOf(group(step('a'), step('b')))))).toMatchObject({ task: 'a', group: null })
})

test('new arguments replace all old ones, so that a masked secret cannot be sent elsewhere', () => {
  expect(retry(failed(add), { args: [5] })).toMatchObject({ args: [5], argsrepr: '(5,)', kwargsrepr: '{}' })
  expect(bodyText(failed(add), { args: [5] })).not.toContain('secret')
})

test('a pickle is sent unchanged, unless it may belong to a chord', () => {
  const pickle = {
    body: Buffer.from('pickled').toString('base64'),
    content_type: 'application/x-python-serialize',
  }
  expect(bodyText(failed(add, {}, pickle))).toBe('pickled')
  expect(plan(failed(add, {}, pickle)).toMessage(retryId).contentType).toBe(pickle.content_type)
  expect(plan(failed({ ...add, group: 'g' }, {}, pickle))).toBe('unreadable')
  expect(plan(failed(add, {}, pickle), { args: [] })).toBe('unreadable')
})

test('new arguments of a sensitive call stay out of its headers', () => {
  expect(retry(recorded({ message: 'redacted' }), { args: ['pin'] })).toMatchObject({
    args: ['pin'],
    argsrepr: '(...)',
  })
})

const fromEvents = recorded({ source: 'event', args: '(1.0,)', kwargs: '{}' })

test('a call that is known from events is rebuilt on request, with a warning', () => {
  expect(bodyText(fromEvents, { from_repr: true })).toMatch(/^\[\[1\.0\],\{\},/)
  expect(plan(fromEvents, { from_repr: true }).warning).toContain('chain')
})

test.each([
  ['unfinished', { ...failed(add), state: 'retrying' }, {}],
  ['no_name', recorded({ name: null }), { args: [] }],
  ['no_message', recorded({ state: 'succeeded', args: '(1,)', kwargs: '{}' }), { from_repr: true }],
  ['sensitive', recorded({ message: 'redacted' }), {}],
  ['repr_only', fromEvents, {}],
  ['repr_incomplete', { ...fromEvents, args: '(1, ...)' }, { from_repr: true }],
  ['queue_unknown', { ...fromEvents, queue: null }, { from_repr: true }],
  ['queue_reserved', failed(add), { queue: 'celeriac.local' }],
  ['signed', failed({ ...add, headers: { 'celeriac-signature': '1.key.mac' } }), {}],
  ['part_of_run', failed({ ...add, errbacks: [step('celeriac.task_failed').toJSON()] }), {}],
  ['part_of_call', failed({ ...add, errbacks: [step(stepFailedName).toJSON()] }), {}],
  [
    'built_in',
    { ...failed({ ...add, task: 'celery.map' }), name: 'replaced' },
    { kwargs: { task: 'celeriac.run_operator' } },
  ],
  ['built_in', failed({ ...add, task: 'celeriac.run_operator' }), {}],
])('a retry is refused as %s', (reason, call, options) => {
  expect(plan(call, options)).toBe(reason)
})

test("an errback still takes the failure after a retry, but loses the old call's stamp", () => {
  const errback = nodeToDict(
    markTakesFailure(step('alarm').set({ headers: { celeriac_call: '- old' } }).node),
  )
  const [{ options }] = retry(failed({ ...add, errbacks: [errback] })).errbacks
  expect([takesFailure(options.headers), options.headers.celeriac_call]).toEqual([true, undefined])
})
