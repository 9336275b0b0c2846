import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { Fleet, Member } from '../support/fleet.ts'
import { OwnPostgres } from '../support/own-postgres.ts'
import { OwnRabbit } from '../support/own-rabbit.ts'
import { Platform } from '../support/platform.ts'

const failure = new Error('it does not start')
const createServer = () => ({ destroy: vi.fn(async () => {}) })

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

test('a fleet removes a server that comes up after the other has failed', async () => {
  const rabbit = createServer()
  vi.spyOn(OwnRabbit, 'start').mockReturnValue(new Promise((resolve) => setImmediate(resolve, rabbit)))
  vi.spyOn(OwnPostgres, 'start').mockRejectedValue(failure)
  await expect(Fleet.start()).rejects.toBe(failure)
  expect(rabbit.destroy).toHaveBeenCalledOnce()
})

test('a fleet removes the rest and reports the first cause, although one server cannot be removed', async () => {
  const [rabbit, postgres, platform] = [createServer(), createServer(), createServer()]
  postgres.destroy.mockRejectedValue(new Error('it does not stop'))
  vi.spyOn(OwnRabbit, 'start').mockResolvedValue(rabbit)
  vi.spyOn(OwnPostgres, 'start').mockResolvedValue(postgres)
  vi.spyOn(Platform, 'create').mockResolvedValue(platform)
  vi.spyOn(Fleet.prototype, 'add').mockRejectedValue(failure)
  await expect(Fleet.start()).rejects.toMatchObject({ cause: failure })
  for (const { destroy } of [rabbit, platform]) expect(destroy).toHaveBeenCalledOnce()
})

test('a member that gives up while it is being stopped is not started again', async () => {
  const codes = [69, 1]
  const start = vi.fn(() => ({ exited: Promise.resolve({ code: codes.shift() }), stop: async () => {} }))
  const member = new Member('worker1', 'worker', '', new Map(), start)
  member.readiness = () => new Promise(() => {})
  await Promise.all([expect(member.ready()).rejects.toThrow('is not ready'), member.stop()])
  expect(start).toHaveBeenCalledOnce()
})

test.each([
  ['a broker', (folder) => OwnRabbit.start({ programs: folder }), 'not up'],
  [
    'a platform',
    async () => (await Platform.create('embedded', { isNew: true })).start({ args: ['--unknown'] }),
    'is not ready',
  ],
])('%s that does not start leaves no files', async (_, start, message) => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-failed-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  vi.stubEnv('TMPDIR', folder)
  await expect(start(folder)).rejects.toThrow(message)
  expect(await readdir(folder)).toEqual([])
})
