import { hideUnmaskedErrors } from '@celeriac/core'
import { expect, test } from 'vitest'
import { readEvents } from '../src/event-reports.ts'
import { EventSecrets } from '../src/event-secrets.ts'
import { maskRepr } from '../src/mask-repr.ts'

const read = (...events) =>
  readEvents(
    {
      contentType: 'application/json',
      body: Buffer.from(
        JSON.stringify(
          events.map((event) => event && { uuid: 'a', hostname: 'py', timestamp: 1.5, ...event }),
        ),
      ),
    },
    new EventSecrets(),
  )

test.each([
  ["{'user': 'ann', 'password': 'a, b}', 'n': 1}", "{'user': 'ann', 'password': '***', 'n': 1}"],
  ["({'API-Key': {'a': [1, 'x)']}}, 2)", "({'API-Key': '***'}, 2)"],
  ["{'token': 'it\\'s, secret', 'max_tokens': 5}", "{'token': '***', 'max_tokens': 5}"],
  ["Login(user='ann', password='x')", "Login(user='ann', password='***')"],
  ["{'secret': 'cut off...", "{'secret': '***'"],
  // Celery does not escape a backslash, so the end of this value cannot be found.
  ["{'secret': 'a\\', 'token': 'b, c'}", "{'secret': '***'}"],
  ["('password', 1)", "('password', 1)"],
])('secrets are masked in %s', (repr, masked) => {
  expect(maskRepr(repr)).toBe(masked)
})

test.each([
  ["ValueError('no such user')", { type: 'ValueError', message: 'no such user' }],
  ['KeyError("it\'s")', { type: 'KeyError', message: "it's" }],
  ["OSError(2, 'gone')", { type: 'OSError', message: "2, 'gone'" }],
  ['<Odd: 1>', { type: 'Exception', message: '<Odd: 1>' }],
])('the exception %s has a type and a message', (exception, error) => {
  expect(read({ type: 'task-failed', exception, traceback: 'T' }).reports).toMatchObject([
    { state: 'failed', at: 1_500, error },
  ])
})

test('a task that the worker does not know is marked so, unlike one that raises NotRegistered', () => {
  const failed = { type: 'task-failed', exception: "NotRegistered('nope')" }
  expect(read(failed, { ...failed, traceback: 'T' }).reports).toMatchObject([
    { state: 'failed', name: 'nope', reason: 'unknown_task' },
    expect.not.objectContaining({ reason: 'unknown_task' }),
  ])
})

test('the arguments of a caller’s event are not read', () => {
  const [sent] = read({ type: 'task-sent', name: 'add', args: '(1,)', queue: 'q' }).reports
  expect([sent.queue, sent.args, sent.worker]).toEqual(['q', undefined, undefined])
})

test('an invalid event is counted and spoils no other', () => {
  const events = [null, { type: 'task-custom' }, { type: 'task-started', uuid: 7 }, { type: 'task-started' }]
  expect(read(...events)).toMatchObject({ reports: [{ state: 'running' }], invalid: 1 })
  expect(
    readEvents({ contentType: 'application/json', body: Buffer.from('{') }, new EventSecrets()),
  ).toMatchObject({
    reports: [],
    invalid: 1,
  })
})

const frame = '  File "shop.py", line 3, in login'
const received = (kwargs: string) => ({ type: 'task-received', name: 'login', args: "('ann',)", kwargs })
const failed = (text: string, type = 'task-failed') => ({
  type,
  exception: `ValueError('bad ann ${text}')`,
  traceback: `${frame}\nValueError: bad ann ${text}`,
})
const errorsOf = (reports) => hideUnmaskedErrors(reports).flatMap(({ error }) => error ?? [])
const hidden = { type: 'ValueError', message: '***', traceback: frame }

test.each([
  ["{'password': 'SECRETpw'}", 'SECRETpw', '***'],
  ["{'token': 'abc', 'secret': 'abcdef'}", 'abcdef abc', '*** ***'],
  ["{'credentials': {'bad': [123456, b'k.*y']}}", '123456 k.*y', '*** ***'],
  ["{'password': None, 'city': 'Oslo'}", 'None Oslo', 'None Oslo'],
])('the secrets of %s are masked in errors and tracebacks', (kwargs, text, shown) => {
  const { reports } = read(received(kwargs), failed(text, 'task-retried'), failed(text))
  const error = { type: 'ValueError', message: `bad ann ${shown}`, traceback: failed(shown).traceback }
  expect(errorsOf(reports)).toEqual([error, error])
})

test.each([
  "{'token': 'SEC...'}",
  "{'token': 'SEC\\RET'}",
  "{'token': 'SEC\nRET'}",
  "{'token': <Key SECRET>}",
])('the message is hidden if the secret of %j cannot be read', (kwargs) => {
  expect(errorsOf(read(received(kwargs), failed('SECRET')).reports)).toEqual([hidden])
})

test('the message is hidden if another scheduler read the arguments', () => {
  const reports = [received("{'token': 'SECRET'}"), failed('SECRET')].flatMap((event) => read(event).reports)
  expect(errorsOf(reports)).toEqual([hidden])
})

test('passwords in URLs and connection strings are masked in events', () => {
  const text = 'postgres://u:hunter2@db/x postgres://db/x?password=hunter2 Pwd=hunter2'
  const { reports } = read(
    { type: 'task-received', name: 'load', args: `('${text}',)`, kwargs: "{'dbPass': 'hunter2'}" },
    { type: 'task-succeeded', result: `'${text}'` },
    { type: 'task-failed', exception: `OSError('${text}')`, traceback: text },
  )
  expect(reports).toHaveLength(3)
  expect(JSON.stringify(reports)).not.toContain('hunter2')
})
