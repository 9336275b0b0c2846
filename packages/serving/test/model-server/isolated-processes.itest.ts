import { expect, test } from 'vitest'
import type { ModelServer } from '@celeriac/executors'
import { isAlive } from '../../../executors/test/local/setup.ts'
import { aDeployment, aServer, ask } from './setup.ts'

const [own, shared] = ['file:///own/0', 'file:///shared/0']
const anIsolatingServer = (): ModelServer =>
  aServer({
    load: (uri) => Promise.resolve({ ...aDeployment(uri, null), isIsolated: uri.startsWith('file:///own') }),
  }).server
const pidOf = async (server: ModelServer, uri: string): Promise<number> =>
  Number((await ask(server, uri)).predictions[0]?.['pid'])

test('an isolated model that hangs or dies leaves the others their processes', async () => {
  const server = anIsolatingServer()
  const others = () => Promise.all([pidOf(server, shared), pidOf(server, 'file:///own/1')])
  const before = await others()
  await expect(ask(server, own, [[1, 'kill9']])).rejects.toMatchObject({ code: 'TASK_PROCESS_DIED' })
  expect((await ask(server, own)).predictions).toMatchObject([{ loaded: [own] }])
  const hanging = ask(server, own, [[600, 'sleep']], 600_000).catch((error: unknown) => error)
  expect(await others()).toEqual(before)
  await server.stop()
  expect(await hanging).toMatchObject({ code: 'EXECUTOR_UNAVAILABLE' })
})

test('a model in which a shared process finds user code gets its own process', async () => {
  const server = anIsolatingServer()
  const custom = 'file:///shared/custom'
  const pid = await pidOf(server, shared)
  expect((await ask(server, custom)).predictions).toMatchObject([{ loaded: [custom] }])
  expect((await ask(server, shared)).predictions).toMatchObject([{ pid, loaded: [shared] }])
})

test('unloading ends the process, also during a load that never ends', async () => {
  const server = anIsolatingServer()
  const endless = 'file:///own/endless'
  await server.route({ name: 'own', uris: [endless] })
  const pid = await pidOf(server, own)
  await expect.poll(() => server.counts()).toMatchObject({ idle: 2, busy: 1 })
  await server.route({ name: 'own', uris: [], unload: [own, endless] })
  await expect.poll(() => isAlive(pid)).toBe(false)
  await expect.poll(() => server.counts()).toEqual({ starting: 0, idle: 1, busy: 0, waiting: 0 })
  expect(await pidOf(server, own)).not.toBe(pid)
})

test('a model that cannot be loaded keeps no process', async () => {
  const server = anIsolatingServer()
  await expect(ask(server, 'file:///own/missing')).rejects.toMatchObject({ code: 'TASK_ARTIFACT_NOT_FOUND' })
  await expect(ask(server, 'file:///own/fatal')).rejects.toMatchObject({ code: 'TASK_PROCESS_DIED' })
  await expect.poll(() => server.counts()).toEqual({ starting: 0, idle: 1, busy: 0, waiting: 0 })
})

test('the least recently used version without traffic gives up its process', async () => {
  const server = anIsolatingServer()
  await server.route({ name: 'own', uris: [own] })
  const pids: number[] = []
  for (let version = 0; version < 7; version++) pids.push(await pidOf(server, `file:///own/${version}`))
  await expect.poll(() => pids.map(isAlive)).toEqual([true, false, true, true, true, true, true])
})

test('during a long load, requests are refused with the reason instead of timing out', async () => {
  const server = anIsolatingServer()
  const failure = () => ask(server, 'file:///own/endless', undefined, 50).catch((error: unknown) => error)
  await expect
    .poll(failure, { timeout: 60_000 })
    .toMatchObject({ code: 'EXECUTOR_UNAVAILABLE', message: expect.stringContaining('still loading') })
})
