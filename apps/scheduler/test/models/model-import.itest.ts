import { pathOf } from '@celeriac/artifacts'
import { tokenScopes, type Role, type TokenScope } from '@celeriac/core'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { removeRunFiles } from '../../src/housekeeping/run-files.ts'
import { tokenOf } from '../api/a-token.ts'
import { startApi, token as adminToken, type CallOptions, type Harness } from '../api/api-harness.ts'
import { openRaw, readRaw } from '../api/raw-request.ts'

let api: Harness
beforeAll(async () => {
  api = await startApi({ maxModelBytes: 100 })
})
afterAll(() => api.close())

const path = '/api/v1/models/own/versions'
const type = 'application/octet-stream'
const upload = (options: CallOptions = {}, query = '') =>
  api.call('POST', path + query, { type, body: 'a model', ...options })
const uploadOf = (runId: string): string =>
  join(pathOf(api.deps.artifacts.runPrefix(runId)), 'import', 'upload')
const entries = async () => (await readdir(api.directory, { recursive: true })).toSorted()

test.each<[Role, readonly TokenScope[], boolean]>([
  ['admin', tokenScopes, true],
  ['admin', ['read', 'run'], false],
  ['editor', tokenScopes, false],
])('an %s with the scopes %j may run code and rerun an import: %s', async (role, scopes, isAllowed) => {
  const token = await tokenOf(api.store, role, { kind: 'api', role, scopes })
  const { body } = await upload({ token })
  const grant = await readFile(join(uploadOf(body.run_id), 'grant.json'), 'utf8')
  expect(JSON.parse(grant)).toEqual({ may_run_code: isAllowed })
  const rerun = await api.call('POST', `/api/v1/runs/${body.run_id}/rerun`, { token })
  expect(rerun.body.code).toBe(isAllowed ? 'CONFLICT_RUN_ACTIVE' : 'AUTH_FORBIDDEN')
})

test('an upload that makes no run leaves no file', async () => {
  const headers = { 'idempotency-key': 'once' }
  const { body: first } = await upload({ headers })
  const before = await entries()
  expect((await upload({ headers })).body).toMatchObject({ run_id: first.run_id, is_new: false })
  expect((await upload({ headers, body: 'another' })).body.code).toBe('CONFLICT_IDEMPOTENCY_KEY')
  expect((await upload({}, '?sample=9')).body.code).toBe('NOT_FOUND_DATASET')
  expect((await upload({ body: 'x'.repeat(101) })).status).toBe(413)
  const head = `POST ${path} HTTP/1.1\r\nhost: x\r\nauthorization: Bearer ${adminToken}\r\ncontent-type: ${type}`
  const unsized = `${head}\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n65\r\n${'x'.repeat(101)}\r\n0\r\n\r\n`
  expect((await readRaw(openRaw(api, unsized))).status).toBe(413)
  expect(await entries()).toEqual(before)
})

test('retention removes the upload with the artifacts of its run, and not with its logs', async () => {
  const runId: string = (await upload()).body.run_id
  const run = (await api.store.findRun(runId))!
  const failed = {
    ...run,
    state: 'failed' as const,
    finishedAt: 1,
    tasks: [{ ...run.tasks[0]!, attempt: 1 }],
  }
  const head = (await api.store.findRunHead(runId))!
  const find = () => Promise.resolve({ ...head, ...failed })
  const deps = { store: { findRun: find, findRunHead: find }, artifacts: api.deps.artifacts }
  const limits = { runs: null, audit: null, modelVersions: null, logs: 2, artifacts: 2 }
  await removeRunFiles({ runId, kind: 'logs' }, limits, deps)
  expect(await readFile(join(uploadOf(runId), 'model'), 'utf8')).toBe('a model')
  await removeRunFiles({ runId, kind: 'artifacts' }, limits, deps)
  await expect(readdir(uploadOf(runId))).rejects.toThrow('ENOENT')
})

test('a schedule cannot send an operator task, whose arguments would say where the upload is', async () => {
  const target = { task: 'celeriac.run_operator', queue: 'celeriac.local' }
  const body = JSON.stringify({ when: { every: '1h' }, target })
  await api.call('PUT', '/api/v1/schedules/operator', { type: 'application/json', body })
  const refused = await api.call('POST', '/api/v1/schedules/operator/trigger')
  expect(refused.body.code).toBe('VALIDATION_SCHEDULE_INVALID')
})
