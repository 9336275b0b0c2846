import { expect, onTestFinished, test } from 'vitest'
import { taskCallExamples } from '../../../scheduler/src/api/examples/task-calls.ts'
import { taskExamples } from '../../../scheduler/src/api/examples/task.ts'
import { problem, stubServer, type Respond } from '../cli-harness.ts'

async function serve(respond: Respond) {
  const server = await stubServer(respond)
  onTestFinished(() => server.close())
  return {
    asked: server.asked,
    run: (...args: string[]) => server.run(...args),
    bodies: () => server.asked.map(({ body }) => JSON.parse(body)),
  }
}

const until = '2026-11-21T03:00:00.000Z'
const outcome = (id: string, fields = {}) => ({
  id,
  name: 'add',
  outcome: 'retried',
  reason: null,
  message: null,
  retried_as: `${id}-again`,
  ...fields,
})
const changes = (items: object[], fields = {}) => ({
  body: { dry_run: false, matched: null, until, items, next_cursor: null, ...fields },
})

test('filters become the query, and an empty list says whether the whole history is empty', async () => {
  let recorded = []
  const { run, asked } = await serve(({ url }) => ({
    body: { items: url.includes('name=') ? [] : recorded, next_cursor: null },
  }))
  const args = [
    'task',
    'list',
    '--name',
    'add',
    '--state',
    'failed,REJECTED',
    '--since',
    '2026-11-21T04:00+01:00',
  ]
  expect((await run(...args)).out).toMatch(/history is empty[^]*scheduler[^]*-E/)
  const query = Object.fromEntries(new URLSearchParams(asked[0].url.split('?')[1]))
  expect(query).toEqual({ name: 'add', state: 'failed,rejected', since: until, limit: '50' })
  recorded = [taskCallExamples['TaskCallSummary']]
  expect((await run(...args)).out).toBe('no calls match')
})

test("a plain task's log is followed through its retry, and cannot act on the terminal", async () => {
  let latest = 1
  const { run } = await serve(({ url }) => {
    const query = new URLSearchParams(url.split('?')[1])
    if (!url.includes('/logs')) return { body: { ...taskExamples['Task'], state: 'SUCCESS' } }
    const attempt = Number(query.get('attempt') ?? latest)
    if (query.has('offset')) latest = 2
    const lines = [{ at: until, stream: 'stdout', text: `INFO try ${attempt}\n\u001b[2J` }]
    return { body: { attempt, lines, next_offset: 1, complete: true, stage: '' } }
  })
  const { out } = await run('task', 'logs', 'f47ac10b-58cc-4372-a567-0e02b2c3d479', '-f')
  expect(out.split('\n')).toEqual(['INFO try 1', '\\x1b[2J', 'INFO try 2', '\\x1b[2J'])
})

test('arguments, errors and tracebacks cannot act on the terminal or forge a line', async () => {
  const call = structuredClone(taskCallExamples['TaskCall'])
  call.args = "('\u001b[2J\nstate      succeeded',)"
  call.attempts[0].error.traceback = 'first\n\u001b]0;title\u0007second'
  const { run } = await serve(() => ({ body: call }))
  const { out } = await run('task', 'show', 'x', '--history')
  expect(out).toContain("args       ('\\u001b[2J\\nstate      succeeded',)")
  expect(out).toContain('first\n\\u001b]0;title\\u0007second')
})

test('a retry by filter needs --yes, leaves out later calls, shows progress and reports refusals', async () => {
  const refused = outcome('b', {
    outcome: 'refused',
    reason: 'sensitive',
    message: 'give new arguments',
    retried_as: null,
  })
  const { run, bodies } = await serve(({ body }) => {
    const { dry_run: isDryRun, cursor } = JSON.parse(body)
    if (isDryRun) return changes([], { dry_run: true, matched: 2 })
    return cursor === undefined ? changes([outcome('a')], { next_cursor: 'next' }) : changes([refused])
  })
  expect(await run('task', 'retry', '--name', 'add')).toMatchObject({
    code: 2,
    err: expect.stringContaining('retry 2 calls; pass --yes'),
  })
  expect(bodies()).toEqual([{ filter: { name: 'add' }, dry_run: true }])
  const { code, out, err } = await run('task', 'retry', '--name', 'add', '--yes')
  expect([code, err]).toEqual([1, '1 of 2 calls'])
  expect(out).toContain('1 retried\n1 refused (sensitive): give new arguments')
  expect(bodies().slice(2)).toEqual([
    { filter: { name: 'add', until } },
    { filter: { name: 'add', until }, cursor: 'next' },
  ])
})

test('an interrupted bulk change says how far it came', async () => {
  const ids = Array.from({ length: 501 }, (_, index) => `id-${index}`)
  const { run } = await serve(({ body }) => {
    const given = JSON.parse(body).ids
    return given.length > 1
      ? changes(given.map((id) => outcome(id)))
      : problem(503, 'BROKER_UNAVAILABLE', 'unreachable')
  })
  expect(await run('task', 'revoke', ...ids)).toMatchObject({
    code: 69,
    err: expect.stringContaining('stopped after 500 of 501'),
  })
})

test('more revocations than workers remember are refused', async () => {
  const { run, asked } = await serve(() => changes([], { dry_run: true, matched: 50_001 }))
  expect(await run('task', 'revoke', '--all', '--yes')).toMatchObject({
    code: 2,
    err: expect.stringContaining('celeriac purge'),
  })
  expect(asked).toHaveLength(1)
})

test.each([
  ['retry'],
  ['revoke', 'a', '--name', 'add'],
  ['retry', 'a', 'b', '--args', '[]'],
  ['retry', 'a', '--args', '{}'],
  ['retry', 'a', '--args', '[1e999]'],
  ['retry', 'a', '--kwargs', '{"a": [-1e999]}'],
  ['list', '--state', 'lost'],
  ['list', '--since', '5'],
])('task %s %s %s is a usage error', async (...args) => {
  const { run, asked } = await serve(() => ({ body: {} }))
  expect([(await run('task', ...args)).code, asked]).toEqual([2, []])
})

const storedTask = (fields) => ({
  id: 'pay',
  state: 'SUCCESS',
  is_cancelling: false,
  progress: { n: 1, total: 1, percent: 100, message: '' },
  run_id: null,
  dag_name: null,
  stages: [],
  result: { model: null, metrics: {}, outputs: [], value: 'card 4111' },
  error: null,
  created_at: null,
  started_at: null,
  finished_at: null,
  ...fields,
})
const recordedCall = (fields) => ({
  ...taskCallExamples['TaskCall'],
  state: 'succeeded',
  result: null,
  error: null,
  attempts: [],
  ...fields,
})
const servePlainTask = (taskFields, answerCall) =>
  serve(({ url }) => (url.includes('/task-calls/') ? answerCall() : { body: storedTask(taskFields()) }))

const storedFailure = {
  state: 'FAILURE',
  result: null,
  error: { code: 'TASK_FAILED', message: 'card 4111', traceback: null, operator_id: null, details: {} },
}

test.each([
  ['show', {}, { result: '***' }, '***'],
  ['show', storedFailure, { state: 'failed', error: { type: 'Error', message: '***' } }, 'Error: ***'],
  ['show', {}, {}, 'not in the history'],
  ['watch', {}, { result: '***' }, 'value ***'],
  ['watch', storedFailure, { state: 'failed', error: { type: 'Error', message: '***' } }, 'Error: ***'],
])(
  'task %s prints the recorded outcome instead of the stored one (%#)',
  async (command, task, call, shown) => {
    const { run } = await servePlainTask(
      () => task,
      () => ({ body: recordedCall(call) }),
    )
    const { out } = await run('task', command, 'pay')
    expect(out).toContain(shown)
    expect(out).not.toContain('card 4111')
    expect((await run('task', command, 'pay', '--json')).out).toContain('card 4111')
  },
)

test('task show waits for the record of a call that has just ended, and prints the stored value of an unrecorded one', async () => {
  const missing = problem(404, 'NOT_FOUND_TASK', 'no such call')
  const answers = [missing, { body: recordedCall({ result: '***' }) }]
  let finishedAt = new Date().toISOString()
  const { run } = await servePlainTask(
    () => ({ finished_at: finishedAt }),
    () => answers.shift() ?? missing,
  )
  expect((await run('task', 'show', 'pay')).out).not.toContain('card 4111')
  finishedAt = until
  expect((await run('task', 'show', 'pay')).out).toContain('value card 4111')
})

test('a retry sends its new arguments as they are written', async () => {
  const { run, bodies } = await serve(() => ({ body: outcome('a') }))
  const [args, kwargs] = ['[2.0,12345678901234567890]', '{"by":{"9":1,"2":1.0}}']
  await run('task', 'retry', 'a', '--args', args, '--kwargs', kwargs)
  expect(bodies()).toMatchObject([{ args_json: args, kwargs_json: kwargs }])
})

test('task show lists the steps of a durable call, and says what it leaves out', async () => {
  const step = {
    name: 'score',
    kind: 'call',
    state: 'waiting',
    outcome: null,
    changed_at: until,
    due_at: null,
  }
  const answers = [[{ ...step, child_ids: ['c1'], child_count: 3 }], null]
  const { run } = await serve(() => ({ body: recordedCall({ steps: answers.shift(), step_count: 60 }) }))
  const show = async () => (await run('task', 'show', 'x', '--history')).out
  expect(await show()).toMatch(/score +call +waiting.*c1 and 2 more\n1 of 60 steps/)
  expect(await show()).toContain('only editors and admins')
})

test('a list shows whole names and repeated executions', async () => {
  const name = 'recommender.ml.tasks.train_surprise_model'
  const items = [{ ...taskCallExamples['TaskCallSummary'], name, executions: 3 }]
  const { run } = await serve(() => ({ body: { items, next_cursor: null } }))
  const { out } = await run('task', 'list')
  expect(out).toContain(name)
  expect(out).toContain('ran 3 times')
})
