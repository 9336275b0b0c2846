import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { schemaExamples } from '../../../scheduler/src/api/examples/index.ts'
import { aRun, stubServer } from '../cli-harness.ts'

async function ask(body: object, ...args: string[]) {
  const server = await stubServer(() => ({ body }))
  onTestFinished(() => server.close())
  const { out, err } = await server.run(...args)
  return { out, err, sent: JSON.parse(server.asked.at(-1)?.body || 'null') }
}

const dueAt = '2024-01-01T02:00:00.000Z'
const submitted = { ...aRun(), dag_version: 4, is_new: true, operator_count: 1, warnings: [] }
const range = ['backfill', 'etl', '--from', '2024-01-01', '--to', '2024-01-02']
const item = { due_at: dueAt, interval_start: dueAt, run_id: null, state: null, is_backfill: false }
const backfill = { dag_name: 'etl', dag_version: 1, pool: 'p', max_active: 4, dry_run: false, items: [] }

test('a partial draft is marked, and names the run and the due time that it continues', async () => {
  const answer = { ...submitted, is_draft: true, reuse: { run_id: 'r0', due_at: dueAt } }
  const { out, sent } = await ask(answer, 'dags', 'run', 'etl', '--from', 'b', '--draft', '--move-aliases')
  expect(sent).toEqual({ from: ['b'], draft: true, move_aliases: true })
  expect(out).toContain(`v4 (draft)\noutputs are taken from run r0, due ${dueAt}`)
})

test('a whole replacement does not claim to reuse outputs', async () => {
  const id = '01a2c30d-02e4-7277-9d52-82b8bcd68195'
  const answer = { ...submitted, reuse: { run_id: id, due_at: dueAt } }
  const { out } = await ask(answer, 'dags', 'run', 'etl', '--replaces', id)
  expect(out).toContain(`v4\nit replaces run ${id}, due ${dueAt}`)
})

test('run and dags register say which schedules start the submitted version from now on', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-cli-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  await writeFile(join(directory, 'dag.yaml'), '{}')
  const { err } = await ask(
    { ...submitted, changed_schedules: ['nightly'] },
    'run',
    join(directory, 'dag.yaml'),
  )
  expect(err).toContain('schedule nightly now runs v4; use --draft')
  const published = {
    ...submitted,
    name: 'etl',
    version: 4,
    content_hash: 'h',
    is_new: false,
    changed_schedules: ['nightly'],
  }
  const registered = await ask(published, 'dags', 'register', join(directory, 'dag.yaml'))
  expect(registered.err).toContain('schedule nightly now runs v4')
})

test('status says why an alias did not move', async () => {
  const held = { operator_id: 'd', model: 'churn', version: 7, alias: 'champion', reason: 'backfill' }
  const run = { ...aRun(), held_versions: [held] }
  expect((await ask(run, 'status', run.id)).out).toContain(
    'model churn v7 did not become champion, because it comes from a backfill',
  )
})

test('a watched training says why its version is not served', async () => {
  const held = { operator_id: 'd', model: 'churn', version: 7, alias: 'champion', reason: 'older_due_time' }
  const run = { ...aRun({ state: 'succeeded' }), held_versions: [held] }
  const task = { ...schemaExamples['Task'], id: run.id, run_id: run.id }
  const server = await stubServer(({ url }) => ({ body: url.includes('/tasks/') ? task : run }))
  onTestFinished(() => server.close())
  expect((await server.run('task', 'watch', run.id)).out).toContain(
    'model churn v7 did not become champion, because a later run has already deployed',
  )
})

test('the list of models marks drafts, and held versions that have no alias', async () => {
  const version = (number, reason, aliases = []) => ({
    ...schemaExamples['ModelVersion'],
    version: number,
    aliases,
    deployment: reason === null ? {} : { held: { reason } },
  })
  const items = [
    version(4, 'draft'),
    version(3, 'backfill'),
    version(2, 'backfill', ['champion']),
    version(1, null),
  ]
  const { out } = await ask({ items, next_cursor: null }, 'models')
  expect(out.match(/\d \(\w+\)/g)).toEqual(['4 (draft)', '3 (held)'])
})

test('backfill passes its flags on, and reports held aliases and unknown due times', async () => {
  const items = [
    { ...item, action: 'keep', is_unknown: true },
    { ...item, action: 'run' },
  ]
  const { out } = await ask({ ...backfill, holds_aliases: true, items }, ...range)
  expect(out).toMatch(/cannot tell whether 1 ran.*\n.*--move-aliases/)
  expect((await ask(backfill, ...range, '--no-cache', '--move-aliases')).sent).toMatchObject({
    cache: false,
    move_aliases: true,
  })
  expect(await ask({ ...backfill, cancelled: 52 }, ...range, '--cancel')).toMatchObject({
    sent: { cancel: true, dry_run: false },
    out: expect.stringContaining('runs cancelled: 52'),
  })
})
