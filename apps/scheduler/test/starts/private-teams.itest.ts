/** A private team on a whole scheduler. `test/e2e/canary/secrets.journey.ts` reads every GET route. */
import { tokenScopes } from '@celeriac/core'
import { Celeriac } from '@celeriac/tasks'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { deploys, Installation, patience } from './installation.ts'
import { createUsers, dag, step } from './team-users.ts'

const site = new Installation()
afterAll(() => site.stop())

const { withToken, addUser } = createUsers(site)
const yearly = { cron: '0 2 1 1 *' }
const sign = { wait: { approval: { role: 'admin' } } }
const isPrivate = /team vault, which is private/
const read = (id: number | string) => ({ algo_name: 'read_file', params: { data_id: id } })
const load = (model: string) => ({ algo_name: 'load_model', params: { model } })
const twoSteps = { first: step, second: { ...step, depends_on: ['first'] } }
const setPrivate = (value: boolean) => site.call('PUT', 'teams/vault', { private: value })
let member, stranger, both, ledgerRun: string, earlierRun: string

beforeAll(async () => {
  await site.startOnPostgres()
  await site.call('POST', 'datasets?id=7&name=prices', 'price\n1\n', 'text/csv')
  site.scripts.set('churn', deploys('churn', 'champion'))
  await site.waitFor((await site.call('POST', 'runs', dag('open', { churn: step }))).id, 'succeeded')
  for (const team of ['vault', 'shop']) await site.call('PUT', `teams/${team}`)
  member = await addUser({ vault: 'editor' })
  stranger = await addUser({ shop: 'admin' })
  both = withToken((await addUser({ vault: 'editor', shop: 'editor' })).token, 'shop')
  await member('POST', 'datasets?id=70&name=salaries', 'salary,y\n1,0\n2,1\n')
  site.scripts.set('first', deploys('fraud', 'champion'))
  const parameters = { client: { type: 'string', default: 'Acme', enum: ['Acme'] } }
  ledgerRun = (await member('POST', 'runs', dag('ledger', twoSteps, { callers: ['shop'], parameters }))).id
  await site.waitFor(ledgerRun, 'succeeded')
  site.scripts.delete('first')
  earlierRun = (
    await stranger(
      'POST',
      'runs',
      dag('copier', { read: read(70) }, { schedule: yearly, callers: ['vault'] }),
    )
  ).id
  await site.waitFor(earlierRun, 'succeeded')
  await stranger('POST', 'dags', dag('follower', { step }, { schedule: { after: [{ dag: 'ledger' }] } }))
  await stranger(
    'POST',
    'dags',
    dag('ledger-caller', { call: { run: { dag: 'ledger' } } }, { schedule: yearly }),
  )
  await setPrivate(true)
})

test('a private team stays private until an admin says otherwise, and the default team cannot be', async () => {
  expect(await site.call('PUT', 'teams/vault')).toEqual({ name: 'vault', private: true })
  await expect(site.call('PUT', 'teams/default', { private: true })).rejects.toThrow('cannot be private')
  await setPrivate(false)
  await stranger('GET', `runs/${ledgerRun}`)
  await setPrivate(true)
  await site.restart()
  for (const path of [`runs/${ledgerRun.toUpperCase()}`, 'datasets/070'])
    await expect(stranger('GET', path), path).rejects.toThrow(isPrivate)
  await expect(stranger('GET', 'datasets/salaries.csv')).rejects.toThrow('there is no data set named')
})

test('a private team is left out of searches, and the pages of others stay full', async () => {
  const { id } = await member('POST', 'runs', dag('newest', { step }))
  for (const filter of [
    `id_prefix=${id}`,
    'dag=ledger',
    'dag_search=newes',
    `submitted_by=${member.username}`,
  ]) {
    expect((await member('GET', `runs?${filter}`)).items, filter).not.toEqual([])
    expect((await stranger('GET', `runs?${filter}`)).items, filter).toEqual([])
  }
  for (const list of ['runs', 'dags', 'datasets', 'models', 'schedules'])
    expect((await stranger('GET', `${list}?limit=1`)).items, list).toHaveLength(1)
  await expect(stranger('GET', 'runs?team=vault')).rejects.toThrow('the team vault is private')
  for (const by of [stranger, member])
    expect((await by('POST', '../../v2/repository/index', {})).some(({ name }) => name === 'fraud')).toBe(
      by === member,
    )
})

test('editors see the schedules that tasks declare, and no arguments of a sensitive task', async () => {
  const app = new Celeriac({ broker: await site.connect(), backend: 'memory://' })
  onTestFinished(() => app.stop())
  app.task('digest', z.tuple([]), () => 1, { schedule: { ...yearly, timezone: 'Europe/Berlin' } })
  app.task('reset', z.tuple([z.string()]), () => 1, { sensitive: true })
  app.task('pay', z.object({ card: z.string() }), () => 1, { history: { redact: ['Card', 'a b,]'] } })
  app.task('bill', z.tuple([z.any()]), () => 1, { history: { redact: ['card'] } })
  await app.worker({ queues: ['mail'] })
  const editor = await addUser({ default: 'editor' })
  const declared = async (by = editor) => (await by('GET', 'schedules')).declared
  await expect.poll(declared, patience).toEqual([{ task: 'digest', when: '0 2 1 1 * Europe/Berlin' }])

  const target = { task: 'reset', args: ['hunter2'] }
  const shown = await editor('POST', 'schedules', { name: 'reset', when: yearly, target })
  expect(shown).toMatchObject({ target: { args: ['***'] }, arguments_hidden: true })
  for (const change of [{ task: 'echo' }, { queue: 'mine' }, { args: ['***', 1] }])
    await expect(
      editor('PATCH', 'schedules/reset', { target: { ...shown.target, ...change } }),
    ).rejects.toThrow('give all arguments')
  const answers = [
    await editor('PUT', 'schedules/reset', { when: yearly, target: shown.target }),
    await editor('PATCH', 'schedules/reset', { target: { ...shown.target, priority: 1 } }),
    await editor('POST', 'schedules/reset/dismiss'),
    await editor('GET', 'schedules'),
  ]
  expect((await site.call('GET', 'schedules/reset')).target).toMatchObject({ ...target, priority: 1 })
  expect(JSON.stringify([answers, await editor('DELETE', 'schedules/reset')])).not.toContain('hunter2')

  for (const [call, isHidden] of [
    [{ task: 'pay', args: ['4111'] }, true],
    [{ task: 'pay', kwargs: { 'A b,]': '4111' } }, true],
    [{ task: 'bill', args: [{ items: [{ CARD: '4111' }] }] }, true],
    [{ task: 'bill', args: [{ order: '4111' }] }, false],
  ]) {
    const answer = await editor('PUT', 'schedules/redacted', { when: yearly, target: call })
    expect(JSON.stringify(answer.target).includes('4111'), JSON.stringify(call)).toBe(!isHidden)
  }
  await editor('DELETE', 'schedules/redacted')

  await site.call('POST', 'teams/vault/moves', { objects: [{ kind: 'queue', name: 'mail' }] })
  expect([await declared(), await declared(member)]).toEqual([undefined, [expect.anything()]])
})

test('a private team is closed to requests that read without a GET', async () => {
  for (const [path, body] of [
    ['run-plans?from=second', dag('ledger', twoSteps)],
    ['run-plans', dag('spy', { load: load('fraud') })],
    ['dags/ledger/run-plans', {}],
    [`runs/${ledgerRun}/rerun-plans`, {}],
    ['run-changes', { action: 'cancel', runs: [ledgerRun], dry_run: true }],
    ['models/fraud/predict', { rows: [{ salary: 1 }] }],
    ['../../invocations?model=fraud', { dataframe_records: [{ salary: 1 }] }],
    ['dags', dag('spy', { step }, { schedule: { after: [{ dataset: 70 }] } })],
    ['schedules', { name: 'spy', when: { after: [{ drift: 'fraud' }] }, target: { dag: 'follower' } }],
  ])
    await expect(stranger('POST', path, body), path).rejects.toThrow(isPrivate)
  for (const [path, operator, word] of [
    ['dags/validate', { run: { dag: 'ledger', parameters: { client: 'x' } } }, 'Acme'],
    ['dags/validate/columns?operator=operator', read(70), 'salary'],
  ]) {
    expect(JSON.stringify(await member('POST', path, dag('spy', { operator })))).toContain(word)
    expect(JSON.stringify(await stranger('POST', path, dag('spy', { operator })))).not.toContain(word)
  }
})

test("a private team gives nothing to another team's work, even if a member starts it", async () => {
  const { uri } = await site.store.findModelVersion({ name: 'fraud' })
  const score = (params: object) => ({
    algo_name: 'model_batch_predict',
    params: { data_id: 7, deployment: uri, ...params },
  })
  const given = (value: string) => ({ parameters: { it: { type: 'string', default: value } } })
  const byName = dag('spy', { read: read('salaries') })
  await expect(stranger('POST', 'runs', byName)).rejects.toThrow('there is no data set named')
  await expect(both('POST', 'runs', byName)).rejects.toThrow(isPrivate)
  for (const by of [stranger, both]) {
    for (const [path, body] of [
      ['runs', dag('spy', { read: read(70) })],
      ['runs?draft=true', dag('spy', { read: read('${{ parameters.it }}') }, given('070'))],
      ['runs', dag('spy', { load: load('${{ parameters.it }}') }, given('fraud@champion'))],
      ['runs', dag('spy', { score: score({ model_name: 'fraud', model_version: 1 }) })],
      ['runs', dag('spy', { call: { run: { dag: 'ledger' } } })],
      [`runs?from=second&reuse=${ledgerRun}`, dag('spy', twoSteps)],
      [`runs/${earlierRun}/rerun`, { from: 'read' }],
      ['dags/validate/data', dag('spy', { read: read(70) })],
      ['train', { dataset: 70, algorithm: 'logistic_regression', target: 'salry' }],
      ['models/fraud/batch-predict', { dataset: 7 }],
      ['models/churn/batch-predict', { dataset: 70 }],
    ])
      await expect(by('POST', path, body), JSON.stringify([path, body])).rejects.toThrow(isPrivate)
    await expect(
      by(
        'POST',
        'runs',
        dag('spy', {
          score: score({ model_name: 'churn', model_version: 1, deployment: `${uri}/../other` }),
        }),
      ),
    ).rejects.toThrow('loads a model by a path')
  }
  await expect(member('POST', 'runs', dag('teller', { call: { run: { dag: 'copier' } } }))).rejects.toThrow(
    'where everyone could read',
  )
  const { id } = await member(
    'POST',
    'runs',
    dag('own', { own: read(70), open: read(7), load: load('fraud') }),
  )
  await site.waitFor(id, 'succeeded')
  expect(site.attempts(id, 'own')[0].owner).toEqual({ team: 'vault', dag: 'own', isolated: true })
  expect(site.attempts(earlierRun, 'read')[0].owner).toEqual({ team: 'shop', dag: 'copier' })
})

test('a private team gives nothing to the schedules, events and child runs that others had before', async () => {
  await expect(stranger('POST', 'schedules/copier/trigger')).rejects.toThrow(isPrivate)
  await member('POST', 'dags/ledger/runs')
  await vi.waitFor(
    async () =>
      expect((await stranger('GET', 'schedules/follower/firings')).items).toMatchObject([
        { run_id: null, message: expect.stringMatching(isPrivate) },
      ]),
    patience,
  )
  for (const id of [
    (await stranger('POST', 'schedules/ledger-caller/trigger')).run_id,
    (await stranger('POST', 'runs', dag('spy', { call: { run: { dag: 'copier' } } }))).id,
  ])
    expect(JSON.stringify(await site.waitFor(id, 'failed'))).toMatch(isPrivate)
})

test('a private team keeps a model that it deploys while the run of another team waits for that name', async () => {
  const document = dag('patient', { sign, load: load('later'), open: load('churn') }, { max_active_runs: 1 })
  const [first, second] = [await stranger('POST', 'runs', document), await stranger('POST', 'runs', document)]
  site.scripts.set('later', deploys('later', 'champion'))
  await site.waitFor((await member('POST', 'runs', dag('deployer', { later: step }))).id, 'succeeded')
  await expect(stranger('POST', 'models/later/predict', { rows: [{ a: 1 }] })).rejects.toThrow(isPrivate)
  await stranger('POST', `runs/${first.id}/cancel`)
  expect((await site.waitFor(second.id, 'running')).models).toMatchObject([{ name: 'churn' }])
})

test('a private team is open only to the tokens that were made for it, or that read for a member', async () => {
  const admin = withToken(site.access.token)
  const [viewer, models] = [{ role: 'viewer' }, { models: ['fraud'] }]
  const isRefused = (secret: string) =>
    withToken(secret)('GET', '../../v2/models/fraud/ready').then(
      () => false,
      ({ message }) => isPrivate.test(message),
    )
  const ofMember: string[] = []
  for (const [index, [by, wish, mayRead]] of [
    [member, {}, true],
    [member, viewer, true],
    [member, models, true],
    [both, {}, false],
    [both, viewer, false],
    [stranger, models, false],
    [withToken(stranger.token, 'vault'), viewer, false],
    [admin, viewer, false],
    [admin, { role: 'editor' }, false],
    [admin, models, true],
    [admin, { role: 'admin', scopes: tokenScopes }, true],
    [withToken(site.access.token, 'vault'), viewer, true],
  ].entries()) {
    const { secret } = await by('POST', 'tokens', { name: 'reader', ...wish })
    expect(await isRefused(secret), `token ${index}`).toBe(!mayRead)
    if (by === member) ofMember.push(secret)
  }
  await site.call('DELETE', `teams/vault/members/${member.username}`)
  const lookups = vi.spyOn(site.store, 'findOwners')
  onTestFinished(() => lookups.mockRestore())
  for (const secret of ofMember) expect(await isRefused(secret)).toBe(true)
  expect(lookups).not.toHaveBeenCalled()
})
