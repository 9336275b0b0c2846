/** Waits, approvals, items, skips and stops, through the HTTP API and the CLI of a whole scheduler. */
import { createClient, type Client } from '@celeriac/client'
import { runSchema } from '@celeriac/contracts'
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { noticeOf } from '../../../apps/scheduler/src/notifications/notice.ts'
import { tokenOf } from '../../../apps/scheduler/test/api/a-token.ts'
import { Installation, patience } from '../../../apps/scheduler/test/starts/installation.ts'
import { inProcessCommand } from '../../support/in-process-cli.ts'

const platform = new Installation()
let api: Client
beforeAll(async () => {
  await platform.startOnPostgres()
  api = createClient(platform.access)
})
afterAll(() => platform.stop())

const step = { algo_name: 'algo_local_pass_through', retries: 0 }
const gate = (approval = {}) => ({ wait: { approval: { role: 'admin', ...approval } } })
const documentOf = (operators, top = {}) => JSON.stringify({ ...top, dag: { operator_details: operators } })
const submit = async (operators, top = {}) => (await api.submitRun(documentOf(operators, top))).id
const cli = (...args) =>
  inProcessCommand(args, {
    CELERIAC_SERVER: platform.access.server,
    CELERIAC_API_TOKEN: platform.access.token,
  })
const reach = (id, operator, expected) =>
  vi.waitFor(async () => {
    const view = await api.getOperator(id, operator)
    expect(view).toMatchObject(expected)
    return view
  }, patience)
const reasons = async (id, operator) =>
  (await api.explainOperator(id, operator)).reasons.map(({ code }) => code)
const notices = async (runId) =>
  (await platform.store.listNotifications({ runId, limit: 50 })).items.map((each) =>
    noticeOf(each, 'https://c.test'),
  )
const metrics = async () => (await fetch(`${platform.access.server}/metrics`)).text()
const withValues = (values) => () => ({ status: 'succeeded', result: { ...succeeded().result, values } })

test('an approval is listed, notified, explained, decided once and audited', async () => {
  platform.scripts.set('evaluate', withValues({ auc: 0.9, said: 'x\u001b[2J\ny', big: 'x'.repeat(3_000) }))
  const message = 'AUC ${{ operators.evaluate.auc }} ${{ operators.evaluate.said }}'
  const id = await submit({ evaluate: step, ok: { ...gate({ message, notify: 'on-call' }), timeout: '3d' } })
  const { wait } = await reach(id, 'ok', { state: 'waiting', kind: 'approval' })
  expect(Date.parse(wait.deadline_at) - Date.parse(wait.since)).toBe(3 * 86_400_000)
  expect((await api.listApprovals({ run_id: id })).items).toMatchObject([
    { operator_id: 'ok', attempt: 1, role: 'admin', message: wait.note, deadline_at: wait.deadline_at },
  ])
  expect(await reasons(id, 'ok')).toEqual(['waits_for_approval', 'wait_limit'])
  expect(await platform.store.countWaits()).toEqual({ approval: 1 })
  const [notice, ...others] = await notices(id)
  expect([notice.payload.type, others]).toEqual(['run.approval_requested', []])
  for (const part of ['AUC 0.9', `celeriac approve ${id} ok --attempt 1`, `https://c.test/runs/${id}`])
    expect(notice.text).toContain(part)

  const { stdout } = await cli('status', id)
  expect(stdout).toContain(`ok needs approval: AUC 0.9 x [2J y\n  celeriac approve ${id} ok\n`)
  expect(stdout).toContain('evaluate.big is too large to show')
  expect((await api.getOperator(id, 'evaluate')).values.big).toHaveLength(3_000)

  expect(await cli('approve', id, '-m', 'fine')).toMatchObject({
    code: 0,
    stdout: `approved ok of run ${id}\n`,
  })
  for (const args of [
    ['reject', id, 'ok'],
    ['approve', id],
  ])
    expect(await cli(...args)).toMatchObject({
      code: 5,
      stderr: expect.stringContaining('ok was already approved by admin token'),
    })
  expect((await api.waitForRun(id)).operators[1].values).toEqual({ by: 'admin token', comment: 'fine' })
  expect(
    (await api.listAudit()).items.filter(({ target, action }) => target === id && action !== 'run.submit'),
  ).toMatchObject([
    {
      action: 'run.approve',
      actor: { name: 'admin token' },
      details: { operator_id: 'ok', comment: 'fine' },
    },
  ])
  expect(await metrics()).toContain('celeriac_approvals_total{decision="approved"} 1')
})

test('a decision needs the role and its scope, and never reaches a rerun', async () => {
  const id = await submit({ ok: gate({ notify: 'on-call' }) })
  await reach(id, 'ok', { state: 'waiting' })
  for (const [role, scopes, missing] of [
    ['viewer', ['read'], 'needs the role editor, but yours is viewer'],
    ['editor', ['read', 'run', 'admin'], 'needs the role admin, but yours is editor'],
    ['admin', ['read', 'run'], 'needs the token scope admin, which your token lacks'],
    ['admin', ['read', 'admin'], 'needs the token scope run, which your token lacks'],
  ] as const) {
    const token = await tokenOf(platform.store, role, { kind: 'api', role, scopes })
    const refused = createClient({ ...platform.access, token }).approveOperator(id, 'ok')
    await expect(refused).rejects.toMatchObject({ status: 403, message: expect.stringContaining(missing) })
  }
  await api.rejectOperator(id, 'ok', { comment: 'no' })
  expect(await reasons(id, 'ok')).toEqual(['rejected'])
  await expect(api.skipOperator(id, 'ok')).rejects.toThrow('an approval cannot be skipped')
  await api.rerunRun(id)
  await reach(id, 'ok', { state: 'waiting', attempt: 2 })
  await expect(api.approveOperator(id, 'ok', { attempt: 1 })).rejects.toThrow('is at attempt 2, not 1')
  expect((await notices(id)).map(({ payload }) => payload.data.approval.attempt)).toEqual([2, 1])

  const outcomes = await Promise.allSettled([api.approveOperator(id, 'ok'), api.rejectOperator(id, 'ok')])
  expect(outcomes.map(({ reason }) => reason?.status ?? 200).toSorted((a, b) => a - b)).toEqual([200, 409])
  const winner = outcomes[0].status === 'fulfilled' ? 'succeeded' : 'failed'
  expect((await api.waitForRun(id)).state).toBe(winner)
})

test('a plain request sees that an operator waits, and so does a client that sends x-celeriac-api', async () => {
  const id = await submit({ ok: gate({ notify: 'on-call' }) })
  await reach(id, 'ok', { state: 'waiting' })
  const run = await platform.call('GET', `runs/${id}`)
  expect(runSchema.parse(run).operators).toMatchObject([{ state: 'waiting', wait: { kind: 'approval' } }])
  expect((await platform.call('GET', 'runs?counts=true&limit=1')).items[0].operator_counts).toEqual({
    waiting: 1,
  })
  expect((await platform.call('GET', `runs/${id}/explain`)).operators[0].state).toBe('waiting')
  expect((await platform.call('GET', `tasks/${id}`)).stages[0].state).toBe('running')
  expect((await platform.call('GET', `notifications?run_id=${id}`)).items).toMatchObject([
    { event: 'approval' },
  ])
  expect((await api.listNotifications({ run_id: id })).items).toMatchObject([{ event: 'approval' }])
  for await (const event of api.watchRun(id, { headers: { 'x-celeriac-api': '5' } })) {
    expect(event.data.operators[0].state).toBe('waiting')
    break
  }
  await api.cancelRun(id)
})

test('a poll shows its note, and its start covers the whole wait', async () => {
  const notYet = (details) => () => ({
    status: 'failed',
    retryable: false,
    failure: { code: 'TASK_NOT_YET', message: 'no file', details },
  })
  platform.scripts.set('look', (attempt) => (attempt.attempt > 1 ? succeeded() : notYet({ after_ms: 0 })()))
  platform.scripts.set('slow', notYet({ after_ms: 3_600_000 }))
  platform.scripts.set('odd', notYet({ after_ms: 'soon' }))
  const id = await submit({ look: step, slow: step, odd: step })
  const { wait } = await reach(id, 'slow', {
    state: 'waiting',
    wait: { kind: 'poll', polls: 1, note: 'no file' },
  })
  expect(wait.next_poll_at).not.toBeNull()
  expect(await reasons(id, 'slow')).toEqual(['waits_for_poll'])
  await reach(id, 'odd', { error: { code: 'TASK_MALFORMED_RESULT' } })
  const look = await reach(id, 'look', { state: 'succeeded', attempt: 2, attempts: [] })
  expect(look.started_at).toBe(look.wait.since)
  await api.cancelRun(id)
})

test('approvals are paged, and the CLI does not guess which one is meant', async () => {
  const id = await submit({ first: gate(), second: gate() })
  await reach(id, 'second', { state: 'waiting' })
  const page = await api.listApprovals({ run_id: id, limit: 1 })
  const later = await api.listApprovals({ run_id: id, cursor: page.next_cursor })
  expect([...page.items, ...later.items].map((each) => each.operator_id)).toEqual(['first', 'second'])
  expect(await cli('approve', id)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('first, second'),
  })
  await api.cancelRun(id)
  expect(await cli('approvals')).toMatchObject({ stdout: 'nothing waits for a decision\n' })
})

test('items are counted, paged and streamed under their operator, never beside it', async () => {
  const ends = []
  for (const index of [0, 1, 2]) {
    const outcome = new Promise((resolve) => ends.push(resolve))
    platform.scripts.set(`each.${index}`, () => outcome)
  }
  const id = await submit({ each: { ...step, for_each: ['a', 'b', 'c'], max_active: 2 } })
  await reach(id, 'each', { items: { total: 3, counts: { running: 2, pending: 1 }, max_active: 2 } })
  expect((await api.getRun(id)).operators).toHaveLength(1)
  expect(await reasons(id, 'each')).toEqual(['waits_for_items', 'items_held'])
  expect(await reasons(id, 'each.2')).toEqual(['item_waits_for_turn'])
  expect((await api.explainRun(id)).operators).toHaveLength(1)
  expect((await api.getTask(id)).stages).toHaveLength(1)
  expect((await api.listRuns({ counts: true, limit: 1 })).items[0].operator_counts).toEqual({ waiting: 1 })
  const first = await api.listItems(id, 'each', { limit: 2 })
  const second = await api.listItems(id, 'each', { limit: 2, cursor: first.next_cursor })
  expect([...first.items, ...second.items].map(({ item }) => item.value)).toEqual(['a', 'b', 'c'])

  const seen = []
  for await (const { event, data } of api.watchRun(id)) {
    if (event === 'snapshot') ends[1](failed(false))
    if (event !== 'operator') continue
    seen.push(data)
    for (const end of ends) end(succeeded())
  }
  expect(seen[0]).toMatchObject({ state: 'waiting', items: { counts: { failed: 1 } } })
  expect(new Set(seen.map((change) => change.id))).toEqual(new Set(['each']))
  expect(await reasons(id, 'each')).toEqual(['items_failed'])
  expect((await cli('items', id, 'each', '--state', 'failed')).stdout).toMatch(
    /^.*\n.*each\.1 +"b" +failed.*\n$/,
  )
  expect(await api.getLogs(id, 'each.1')).toMatchObject({ attempt: 1, complete: true })
  expect(await api.getLogs(id, 'each')).toEqual({ attempt: 1, lines: [], next_offset: 0, complete: true })
  platform.scripts.delete('each.1')
  const { stdout } = await cli('rerun', id, '--from', 'each.1', '--watch')
  expect(stdout).toContain('3/3 items')
  expect((await api.listItems(id, 'each')).items.map(({ attempts }) => attempts.length)).toEqual([0, 1, 0])
})

test('a skip releases what follows, and is refused where values are read', async () => {
  for (const id of ['report', 'source', 'extra']) platform.scripts.set(id, () => failed(false))
  platform.scripts.set('plain', withValues({}))
  const reads = (reference) => ({ wait: { until: `\${{ operators.${reference} }}` } })
  const id = await submit(
    {
      report: step,
      next: { ...step, depends_on: ['report'] },
      source: step,
      reader: reads('source.day'),
      extra: { ...step, allow_failure: true },
      needy: reads('extra.day'),
      plain: step,
      lacking: reads('plain.day'),
    },
    { notify: { on_failure: 'on-call' } },
  )
  await api.waitForRun(id)
  expect((await notices(id))[0].payload.data.operators.map((each) => each.id)).toEqual([
    'report',
    'source',
    'lacking',
  ])
  expect(await reasons(id, 'extra')).toContain('failure_allowed')
  expect(await reasons(id, 'needy')).toEqual(['needs_allowed_failure'])
  expect(await reasons(id, 'lacking')).toEqual(['value_unusable'])
  expect(await cli('skip', id, 'source')).toMatchObject({
    code: 5,
    stderr: expect.stringContaining('read by reader'),
  })
  expect(await cli('skip', id, 'report')).toMatchObject({ code: 0, stderr: '' })
  await reach(id, 'next', { state: 'succeeded' })
  await reach(id, 'report', { state: 'skipped', skipped_by: 'admin token' })
  expect(await reasons(id, 'report')).toEqual(['skipped_by_hand'])
  expect((await api.listAudit()).items).toContainEqual(
    expect.objectContaining({ action: 'run.skip', target: `${id}/report` }),
  )
})

test('what was approved cannot be rerun behind the approval', async () => {
  const id = await submit({
    count: step,
    ok: { ...gate(), depends_on: ['count'] },
    pub: { ...step, depends_on: ['ok'] },
  })
  await reach(id, 'ok', { state: 'waiting' })
  await api.approveOperator(id, 'ok')
  await api.waitForRun(id)
  await expect(api.rerunRun(id, { from: 'count', only: true })).rejects.toThrow(
    'ok has approved the results of count',
  )
  await api.rerunRun(id, { from: 'pub', only: true })
  await reach(id, 'pub', { state: 'succeeded', attempt: 2 })
})

test('a skip waits for the limit of active runs, like a rerun', async () => {
  platform.scripts.set('flaky', () => failed(false))
  const operators = { flaky: step, ok: { ...gate(), depends_on: ['flaky'] } }
  const top = { name: 'one-at-a-time', max_active_runs: 1 }
  const id = await submit(operators, top)
  await api.waitForRun(id)
  platform.scripts.delete('flaky')
  const other = await submit(operators, top)
  await reach(other, 'ok', { state: 'waiting' })
  expect((await api.skipOperator(id, 'flaky')).state).toBe('queued')
  await api.cancelRun(other)
  await reach(id, 'ok', { state: 'waiting' })
  await api.cancelRun(id)
})

test('the first cancel spares finally operators and says so, and the second ends them', async () => {
  const id = await submit({
    pause: { wait: '1h' },
    tidy: { wait: '1h', trigger_rule: 'finally', depends_on: ['pause'] },
  })
  await reach(id, 'pause', { state: 'waiting' })
  expect(await reasons(id, 'pause')).toEqual(['waits_for_time'])
  expect((await cli('cancel', id)).stdout).toContain('finally operators still run: tidy')
  expect(await reasons(id, 'tidy')).toEqual(['waits_for_time', 'finally_spared', 'run_finishing'])
  expect((await api.cancelTask(id)).is_cancelling).toBe(true)
  expect((await api.cancelRun(id)).state).toBe('cancelled')
})

test('a run that times out says so everywhere', async () => {
  const id = await submit({ pause: { wait: '1h' } }, { timeout: '1s', notify: { on_failure: 'on-call' } })
  expect(await api.waitForRun(id)).toMatchObject({ state: 'failed', timed_out: true, timeout_s: 1 })
  expect((await api.listRuns({ limit: 1 })).items[0].timed_out).toBe(true)
  expect((await api.explainRun(id)).reasons).toMatchObject([{ code: 'run_timed_out' }])
  expect(await reasons(id, 'pause')).toEqual(['stopped_by_run_timeout'])
  expect((await api.getTask(id)).error.code).toBe('TASK_TIMED_OUT')
  expect(await notices(id)).toMatchObject([
    {
      subject: expect.stringMatching(/timed out$/),
      payload: { data: { timed_out: true, operators: [{ id: 'pause' }] } },
    },
  ])
  expect(await metrics()).toContain('celeriac_dag_run_timeouts_total 1')
})

test('child runs name their parent, and share one notification per target', async () => {
  await platform.store.setNotificationDefaults({
    failure: ['all'],
    success: [],
    deadline: [],
    deadlineMs: null,
  })
  platform.scripts.set('fit', () => failed(false))
  await api.registerDag(documentOf({ fit: step }, { name: 'shop', notify: { on_failure: 'on-call' } }))
  const id = await submit({ each: { run: { dag: 'shop' }, for_each: [1, 2, 3], retries: 0 } })
  await api.waitForRun(id)
  const children = (await api.listRuns({ parent: id })).items
  expect(children.map(({ parent }) => parent.operator_id).toSorted()).toEqual(['each.0', 'each.1', 'each.2'])
  const { child_run_id: child } = await api.getOperator(id, 'each.1')
  expect((await api.getRun(child)).parent).toEqual({ run_id: id, operator_id: 'each.1' })
  expect((await api.explainOperator(id, 'each.1')).next).toContain(`celeriac explain ${child}`)
  const ofChildren = async () =>
    (await api.listNotifications()).items.filter(({ dag }) => dag === 'shop').map(({ target }) => target)
  expect(await ofChildren()).toEqual(['on-call'])
  expect((await notices(id))[0].payload.data.operators.map((each) => each.id)).toEqual([
    'each',
    'each.0',
    'each.1',
    'each.2',
  ])
  await api.rerunRun(id)
  await api.waitForRun(id)
  expect(await ofChildren()).toEqual(['on-call', 'on-call'])
})
