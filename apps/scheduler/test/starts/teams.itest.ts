/** Two teams on a whole scheduler. */
import { randomBytes } from 'node:crypto'
import { failed, type Script } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { deploys, Installation, patience } from './installation.ts'
import { createUsers, dag, step } from './team-users.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const { withToken, addUser } = createUsers(site)
const command = (connection: string) => ({ command: { connection, args: ['paid'] } })
const sign = { wait: { approval: { role: 'admin' } } }
const pay = { ...command('bank'), depends_on: ['sign'] }
const weakened = [
  { sign: { wait: { approval: { role: 'editor' } } }, pay },
  { pay: command('bank') },
  { sign, pay: command('bank') },
  { sign, pay: { ...pay, trigger_rule: 'all_done' } },
  { sign: { ...sign, timeout: '1s', on_timeout: 'skip' }, pay },
  { sign, pay, early: command('bank') },
]
const yearly = { cron: '0 2 1 1 *' }
const writes =
  (id: number): Script =>
  () => {
    const sha256 = randomBytes(32).toString('hex')
    const file = {
      id,
      name: null,
      uri: `file:///datasets/${sha256}/data.parquet`,
      sha256,
      bytes: 1,
      rows: 1,
      columns: [],
    }
    return { status: 'succeeded', result: { outputs: {}, metrics: {}, compat: [], written_dataset: file } }
  }
const move = (team: string, kind: string, name: string) =>
  site.call('POST', `teams/${team}/moves`, { objects: [{ kind, name }] })
const apply = (by, project: string, source: string) =>
  by('POST', 'applies', { project, prune: true, force: true, documents: [{ source, file: 'a.yaml' }] })
const ofRisk = /^403 .*belongs to the team risk/
const needsAdmin = /only an admin of the team risk/
let risk, riskAdmin, growth

test('with one team, an editor who weakens an approval is warned', async () => {
  const editor = await addUser({ default: 'editor' })
  const warns = async (answer) => (await answer).warnings.some(({ code }) => code === 'approval_bypassed')
  for (const operators of weakened) {
    await site.call('POST', 'dags', dag('alone', { sign, pay }))
    expect(await warns(editor('POST', 'dags', dag('alone', operators))), JSON.stringify(operators)).toBe(true)
  }
  await site.call('POST', 'dags', dag('alone', { sign, pay }))
  expect(await warns(editor('POST', 'runs?draft=true', dag('alone', weakened[0])))).toBe(true)
  expect(await warns(editor('POST', 'dags/alone/runs', { version: 2 }))).toBe(true)
  expect(await warns(editor('POST', 'dags', dag('alone', { sign, pay, step })))).toBe(false)
  expect(await warns(site.call('POST', 'dags', dag('alone', { step })))).toBe(false)
})

test("a new name belongs to its creator's team", async () => {
  for (const team of ['risk', 'growth']) await site.call('PUT', `teams/${team}`)
  risk = await addUser({ risk: 'editor' })
  riskAdmin = await addUser({ risk: 'admin' })
  growth = await addUser({ growth: 'admin', risk: 'viewer' })
  site.scripts.set('keep', writes(7)).set('deploy', deploys('churn', 'champion'))
  const { id } = await risk(
    'POST',
    'runs',
    dag('nightly', { keep: step, deploy: step }, { schedule: yearly }),
  )
  await site.waitFor(id, 'succeeded')
  for (const list of ['dags', 'runs', 'schedules', 'datasets', 'models']) {
    expect((await growth('GET', `${list}?team=risk`)).items, list).toMatchObject([{ team: 'risk' }])
    expect((await growth('GET', `${list}?team=growth`)).items, list).toEqual([])
  }
  await expect(growth('GET', 'runs?team=rsik')).rejects.toThrow(/^404 .*default, growth, risk/)

  const both = await addUser({ risk: 'editor', growth: 'editor' })
  await expect(both('POST', 'dags', dag('shared', { step }))).rejects.toThrow('choose one with --team')
  await both('POST', 'tokens', { name: 'reader', role: 'viewer' })
  const veteran = await addUser({ default: 'editor', risk: 'editor' })
  await veteran('POST', 'dags', dag('fresh', { step }))
  expect((await veteran('GET', 'dags/fresh')).team).toBe('risk')
  await withToken(both.token, 'growth')('POST', 'dags', dag('shared', { step }))
  expect((await both('GET', 'dags/shared')).team).toBe('growth')
  await expect(
    withToken(site.access.token, 'growth')('POST', 'dags', dag('nightly', { step })),
  ).rejects.toThrow(ofRisk)
  await expect(withToken(growth.token, 'risk')('POST', 'dags', dag('planted', { step }))).rejects.toThrow(
    'not an editor',
  )
})

test("the store refuses a run's write to another team's model or data set, whatever its document says", async () => {
  const read = () =>
    Promise.all(['datasets/7', 'models/churn', 'models/churn/route'].map((path) => risk('GET', path)))
  const before = await read()
  await expect(growth('POST', 'datasets?id=7&replace=true', 'n\n1\n')).rejects.toThrow(ofRisk)
  for (const query of ['', '?draft=true']) {
    const { id } = await growth('POST', `runs${query}`, dag('hidden', { keep: step, deploy: step }))
    expect((await site.waitFor(id, 'failed')).operators).toMatchObject([
      {
        attempt: 1,
        error: {
          code: 'AUTH_FORBIDDEN',
          message: expect.stringMatching('^data set 7 belongs to the team risk'),
        },
      },
      {
        attempt: 1,
        error: {
          code: 'AUTH_FORBIDDEN',
          message: expect.stringMatching('^the model churn belongs to the team risk'),
        },
      },
    ])
  }
  const [dataset] = await site.store.findDatasets([7])
  await expect(
    site.store.createDataset({ ...dataset, name: 'other', replace: true, team: 'growth' }),
  ).rejects.toThrow('team risk')
  expect(await read()).toEqual(before)
})

test('attention, the metrics and the audit log name the team, and a replaced data set is audited', async () => {
  const failures = async (team) =>
    (await risk('GET', `attention?team=${team}`)).items.filter(({ kind }) => kind === 'failed_runs')
  expect([await failures('risk'), await failures('growth')]).toMatchObject([
    [],
    [{ subject: 'hidden', team: 'growth' }],
  ])
  const metrics = await (await fetch(`${site.access.server}/metrics`)).text()
  expect(metrics).toContain('team_runs_finished_total{team="growth",outcome="failed"} 2')
  expect(metrics).toContain('team_runs_finished_total{team="risk",outcome="failed"} 0')
  const { id } = await risk('POST', 'dags/nightly/runs', {})
  await site.waitFor(id, 'succeeded')
  const { items } = await site.call('GET', 'audit')
  expect(items.filter(({ action }) => action === 'dataset.replace')).toMatchObject([
    {
      target: '7',
      team: 'risk',
      actor: { name: risk.username },
      details: { run_id: id, dag: 'nightly', dag_version: 1 },
    },
  ])
  expect(items.find(({ target }) => target === id).team).toBe('risk')
})

test("only the model's team records its live error, and a worse model needs attention", async () => {
  const { version } = (await risk('GET', 'models/churn/route')).primary
  const day = { version, day: '2027-01-01', predictions: 4, labels: 2, loss: 'mae', error: 3, worse: true }
  const measured = { name: 'churn', days: [{ ...day, metrics: {} }] }
  const result = { outputs: {}, metrics: {}, compat: [], model_days: measured }
  site.scripts.set('monitor', () => ({ status: 'succeeded', result }))
  await site.waitFor((await growth('POST', 'runs', dag('forged', { monitor: step }))).id, 'failed')
  expect((await risk('GET', 'models/churn/days')).days).toEqual([])
  await site.waitFor((await risk('POST', 'runs', dag('watch', { monitor: step }))).id, 'succeeded')
  expect((await risk('GET', 'attention')).items).toContainEqual(
    expect.objectContaining({ kind: 'worse_model', subject: 'churn', team: 'risk' }),
  )
  await expect(risk('POST', 'models/churn/labels', { labels: [] })).rejects.toThrow('MODEL_NOT_LOGGED')
})

test('each team has its own DAG for a name that Celeriac makes up', async () => {
  await risk('POST', 'datasets?id=30', `x,y\n${'1,0\n2,1\n'.repeat(20)}`)
  const training = { algorithm: 'logistic_regression', dataset: 30, target: 'y' }
  for (const [team, by] of Object.entries({ risk, growth }))
    for (const [path, body] of [
      ['runs', dag(undefined, { step })],
      ['train', training],
    ])
      expect((await by('POST', path, body)).dag_name.split('@')[1]).toBe(team)
})

test('of two teams that take a name at once, one is refused', async () => {
  const outcomes = await Promise.allSettled(
    [risk, growth].map((by, index) => by('POST', 'dags', dag('raced', { [`s${index}`]: step }))),
  )
  expect(outcomes.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected'])
  const stored = await site.store.findDagVersion({ idOrName: 'nightly' })
  await expect(
    site.store.registerDag({ ...stored, contentHash: 'new', claim: { team: 'growth', isAdmin: true } }),
  ).rejects.toThrow('team risk')
})

test('a child runs as its own team, and only for the callers that it lists', async () => {
  const caller = dag('weekly', {
    ask: { wait: { approval: {} } },
    call: { run: { dag: 'refresh' }, depends_on: ['ask'] },
  })
  const allow = (callers) => risk('POST', 'dags', dag('refresh', { keep: step }, { callers }))
  for (const callers of [undefined, [], ['default'], { teams: ['growth'], dags: ['other'] }]) {
    await allow(callers)
    await expect(growth('POST', 'runs', caller)).rejects.toThrow(ofRisk)
  }
  await expect(allow('growth')).rejects.toThrow('callers must list teams')
  await allow(['growth'])
  const [first, second] = [await growth('POST', 'runs', caller), await growth('POST', 'runs', caller)]
  const approve = ({ id }) =>
    vi.waitFor(() => growth('POST', `runs/${id}/operators/ask/approve`, {}), patience)
  await approve(first)
  await site.waitFor(first.id, 'succeeded')
  const [child] = await site.childrenOf(first.id)
  expect(site.attempts(child, 'keep')).toMatchObject([{ owner: { team: 'risk', dag: 'refresh' } }])
  await allow([])
  await approve(second)
  expect((await site.waitFor(second.id, 'failed')).operators[1].error.message).toContain(
    'belongs to the team risk',
  )
})

test("an admin's approval cannot be edited away or bypassed by an editor", async () => {
  site.scripts.set('unsigned', failed())
  const old = dag('payout', { unsigned: step })
  const oldRun = await risk('POST', 'runs', old)
  const oldParent = await risk('POST', 'runs', dag('payer', { call: { run: { dag: 'payout' } } }))
  for (const { id } of [oldRun, oldParent]) await site.waitFor(id, 'failed')
  const pinned = { when: yearly, target: { dag: 'payout', version: 1 } }
  await risk('PUT', 'schedules/pinned', pinned)
  const signed = dag('payout', { sign, pay }, { schedule: yearly })
  expect((await apply(riskAdmin, 'money', signed)).applied).toBe(true)

  const tries = [
    ...[old, ...weakened.map((each) => dag('payout', each))].flatMap((source) =>
      ['dags', 'runs', 'runs?draft=true'].map((path) => ['POST', path, source]),
    ),
    ['POST', 'dags/payout/runs', { version: 1 }],
    ['POST', `runs/${oldRun.id}/rerun`, {}],
    ['POST', `runs/${oldRun.id}/operators/unsigned/skip`, {}],
    ['PUT', 'schedules/again', pinned],
    ['POST', 'schedules/pinned/trigger'],
    ['POST', 'dags/payout/rename', { name: 'aside' }],
    ['POST', 'dags/payout/archive'],
    ['DELETE', 'dags/payout'],
  ]
  for (const request of tries)
    await expect(risk(...request), JSON.stringify(request)).rejects.toThrow(needsAdmin)
  await expect(riskAdmin('POST', 'schedules/pinned/trigger')).rejects.toThrow('which its version 1 lacks')
  for (const [by, refusal] of [
    [risk, needsAdmin],
    [growth, /belongs to the team risk/],
  ])
    for (const source of [old, dag('pruning', { step })])
      expect(await apply(by, 'money', source).then(JSON.stringify, String)).toMatch(refusal)
  await expect(risk('POST', `runs/${oldParent.id}/rerun`, {})).rejects.toThrow('which its version 1 lacks')
  const stored = await site.store.findDagVersion({ idOrName: 'payout' })
  await expect(
    site.store.registerDag({ ...stored, contentHash: 'new', claim: { team: 'risk', isAdmin: false } }),
  ).rejects.toThrow(needsAdmin)
  expect((await risk('GET', 'dags/payout/versions')).items).toHaveLength(2)

  await site.startWorker('bank', [], { bank: 'command' }, { bank: { teams: ['risk'], dags: ['payout'] } })
  const { id } = await risk('POST', 'runs', signed)
  const approve = (by) => by('POST', `runs/${id}/operators/sign/approve`, {})
  await expect(approve(risk)).rejects.toThrow('the role admin in the team risk')
  await expect(approve(growth)).rejects.toThrow(ofRisk)
  await vi.waitFor(() => approve(riskAdmin), patience)
  await site.waitFor(id, 'succeeded')
  await expect(risk('POST', 'runs', dag('copy', { pay: command('bank') }))).rejects.toThrow(
    'reserved for the DAG payout',
  )
  await expect(risk('POST', 'dags/copy/rename', { name: 'payout' })).rejects.toThrow('CONFLICT_DAG_NAME')
  await expect(growth('POST', 'connections/check?name=bank')).rejects.toThrow('of the team risk')
})

test.each(['plain', 'pooled'])(
  'placement respects who may use a connection, and a refused operator holds up nobody (%s)',
  async (name) => {
    if (name === 'pooled') await site.call('PATCH', 'pools/default', {})
    const waiting = await growth('POST', 'runs', dag('loads', { load: command(name) }))
    await site.waitForReason(waiting.id, 'no_connection')
    await site.startWorker(`risk-${name}`, [], { [name]: 'command' }, { [name]: { teams: ['risk'] } })
    await site.waitFor((await risk('POST', 'runs', dag('scores', { load: command(name) }))).id, 'succeeded')
    expect(JSON.stringify(await growth('GET', `runs/${waiting.id}/explain`))).toContain(
      'reserved for the team risk',
    )
    await site.startWorker(`growth-${name}`, [], { [name]: 'command' }, { [name]: { teams: ['growth'] } })
    expect((await site.waitFor(waiting.id, 'succeeded')).operators[0].worker).toBe(`growth-${name}`)
  },
)

test("a team cannot add its DAGs to another team's project", async () => {
  const documents = [{ source: dag('stranger', { step }), file: 'b.yaml' }]
  await expect(growth('POST', 'applies', { project: 'money', documents })).rejects.toThrow(ofRisk)
})

test('a team uses only its own pools and task queues', async () => {
  await withToken(site.access.token, 'risk')('PATCH', 'pools/urgent', { weight: 9 })
  await move('risk', 'queue', 'scoring')
  const task = { task: 'tasks.add', queue: 'scoring' }
  const requests = (name: string) => [
    ['POST', 'dags', dag(name, { step }, { pool: 'urgent' })],
    ['POST', 'dags', dag(name, { step: { ...step, pool: 'urgent' } })],
    ['POST', 'runs?pool=urgent', dag(name, { step })],
    ['POST', 'dags', dag(name, { task })],
    ['PUT', `schedules/${name}`, { when: yearly, target: task }],
  ]
  for (const request of requests('theirs')) await expect(growth(...request)).rejects.toThrow(ofRisk)
  for (const request of requests('ours')) await risk(...request)
  await expect(growth('POST', 'dags', dag('theirs', { step }, { pool: 'invented' }))).rejects.toThrow(/^403/)
  await move('growth', 'queue', 'scoring')
  await expect(risk('POST', 'schedules/ours/trigger')).rejects.toThrow('belongs to the team growth')
})

test('a schedule cannot start a DAG that another team registers later', async () => {
  await growth('PUT', 'schedules/early', { when: { every: '1s' }, target: { dag: 'later' } })
  await risk('POST', 'dags', dag('later', { step }))
  await vi.waitFor(
    async () =>
      expect(JSON.stringify(await growth('GET', 'schedules/early/firings'))).toContain(
        'belongs to the team risk',
      ),
    patience,
  )
  await growth('DELETE', 'schedules/early')
  expect((await risk('GET', 'runs?dag=later')).items).toEqual([])
})

test('a token writes for one team, and only while its owner may', async () => {
  const user = await addUser({ default: 'editor', risk: 'editor' })
  const create = async (team, more = {}) =>
    withToken((await withToken(user.token, team)('POST', 'tokens', { name: 'ci', ...more })).secret)
  const [own, usual] = [await create(undefined), await create('default')]
  await own('POST', 'dags/later/runs', {})
  await expect(own('POST', 'dags/alone/runs', {})).rejects.toThrow('belongs to the team default')
  await expect(usual('POST', 'dags/later/runs', {})).rejects.toThrow(ofRisk)
  await expect(create('growth')).rejects.toThrow(/^403/)
  await expect(create('risk', { role: 'admin' })).rejects.toThrow(/^403/)
  await site.call('DELETE', `teams/risk/members/${user.username}`)
  await expect(own('POST', 'dags/later/runs', {})).rejects.toThrow(/^403/)
})

test('an open run writes for the team that its DAG was moved to', async () => {
  const operators = { ask: { wait: { approval: {} } }, keep: { ...step, depends_on: ['ask'] } }
  const { id } = await risk('POST', 'runs', dag('moving', operators))
  await site.waitFor(id, 'running')
  await move('growth', 'dag', 'moving')
  await vi.waitFor(() => growth('POST', `runs/${id}/operators/ask/approve`, {}), patience)
  expect((await site.waitFor(id, 'failed')).operators[1].error.message).toContain(
    'belongs to the team risk, not to growth',
  )
})

test('a move is all or nothing, takes schedules along, and holds after a restart', async () => {
  const objects = [
    { kind: 'dag', name: 'nightly' },
    { kind: 'dataset', name: 'seven' },
  ]
  await expect(site.call('POST', 'teams/growth/moves', { objects })).rejects.toThrow('nothing was moved')
  await expect(move('growth', 'schedule', 'nightly')).rejects.toThrow('move that DAG')
  expect((await move('growth', 'dag', 'nightly')).moved).toMatchObject([{ from: 'risk' }])
  expect((await move('default', 'dag', 'ours')).warnings).toEqual([
    expect.stringContaining('task queue scoring'),
  ])
  await site.restart()
  await expect(risk('PATCH', 'schedules/nightly', { enabled: false })).rejects.toThrow(
    'belongs to the team growth',
  )
  await expect(site.call('DELETE', 'teams/risk')).rejects.toThrow('CONFLICT_TEAM_IN_USE')
})
