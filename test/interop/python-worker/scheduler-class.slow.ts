import { execFile } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createRedisClient, connectRedis, parseRedisUrl } from '@celeriac/broker'
import { createTestDatabase, TcpProxy } from '@celeriac/testkit'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ensureSideEnvironment } from '../../../scripts/side-environment.mjs'
import { patiently } from './probe-rig.ts'
import { useTurns } from './turns-rig.ts'

type Rig = Awaited<ReturnType<typeof useTurns>>

const ownClass = ['--scheduler', 'turns:Scheduler']

/** Freezes the holder and its scheduler, as a paused container would. Gives the function that thaws them. */
async function freezeHolder(rig: Rig) {
  const { worker, pid } = await rig.findHolder()
  worker.child.kill('SIGSTOP')
  process.kill(pid, 'SIGSTOP')
  onTestFinished(() => void worker.child.kill('SIGCONT'))
  return async (): Promise<void> => {
    process.kill(pid, 'SIGCONT')
    worker.child.kill('SIGCONT')
    await vi.waitFor(() => expect(worker.output).toContain('this worker has lost the lease'), patiently)
  }
}

describe.each(['redis', 'rabbitmq'] as const)('on %s', (broker) => {
  test('each turn fires once through a pause, a stop and a return to an outdated file', async () => {
    const rig = await useTurns(broker, ownClass)
    const one = await rig.start('one')
    await rig.findHolder()
    const two = await rig.start('two')
    await rig.playTurn()

    const thaw = await freezeHolder(rig)
    await rig.playTurn()
    expect((await rig.findHolder()).name).toBe('two')
    await thaw()
    await rig.playTurn()

    // A worker that still finishes a call has given up the lease.
    one.child.kill('SIGTERM')
    await one.closed
    await rig.app.sendTask('linger')
    await rig.waitForLines('lingers', 1)
    await rig.start('one')
    two.child.kill('SIGTERM')
    await vi.waitFor(async () => expect((await rig.findHolder()).name).toBe('one'), patiently)
    await rig.playTurn()
    rig.go()
    expect(await two.closed).toBe(0)
    expect(rig.listFired()).toEqual([1, 2, 3, 4])
  }, 400_000)

  test('one worker goes on firing after the broker has lost the lease', async () => {
    const rig = await useTurns(broker, ownClass)
    const workers = await Promise.all([rig.start('one'), rig.start('two')])
    await rig.findHolder()
    await rig.playTurn()
    await rig.findHolder()
    if (broker === 'rabbitmq') {
      await rig.deleteQueues(rig.leaseQueue)
      await vi.waitFor(
        () => expect(workers.map(({ output }) => output).join()).toContain('lost the lease'),
        patiently,
      )
    } else {
      const client = await createRedisClient(parseRedisUrl(rig.names.broker).server, { name: 'test' })
      await connectRedis(client)
      const { keyPrefix } = parseRedisUrl(rig.names.broker).transport
      expect(await client.del(await client.keys(`${keyPrefix}celeriac-limit:beat:*`))).toBeGreaterThan(0)
      client.disconnect()
    }
    for (const _ of [2, 3]) {
      await rig.findHolder()
      await rig.playTurn()
    }
    await rig.findHolder()
    expect(rig.listFired()).toEqual([1, 2, 3])
  }, 400_000)

  test("Celery's own scheduler fires plain and other entries once, with a limit store or without", async () => {
    const rig = await useTurns(broker, ['-P', 'threads'], { TURNS_PLAIN: '1', TURNS_QUIET: '1' })
    await Promise.all([rig.start('one'), rig.start('two')])
    await rig.waitForFiring('hasty')
    await rig.playTurn()
    const listPlain = () =>
      rig.read('fired').flatMap(([label, due]) => (label === 'plain' ? [String(due)] : []))
    await vi.waitFor(() => expect(listPlain().length).toBeGreaterThan(3), patiently)
    // The due times of two senders would share a second.
    const seconds = listPlain().map((due) => due.slice(0, 19))
    expect(new Set(seconds).size).toBe(seconds.length)
    expect(rig.listFired().filter((label) => label === 1)).toEqual([1])
  }, 400_000)
})

test('a scheduler class that crashes is reported and started again, and --dry-run does not start it', async () => {
  const rig = await useTurns('redis', [...ownClass, '-P', 'solo'])
  expect(await rig.launch('dry', '--dry-run').closed).toBe(0)
  expect(rig.read('signals')).toEqual([])
  const worker = await rig.start('one')
  await rig.findHolder()
  writeFileSync(join(rig.folder, 'crash'), '')
  await vi.waitFor(() => expect(worker.output).toMatch(/"error".*beat has ended: exit code 1/), patiently)
  expect(worker.output).toContain('RuntimeError: the scheduler is broken')
  rig.beginTurn()
  rmSync(join(rig.folder, 'crash'))
  await rig.waitForFiring(1)
}, 400_000)

async function useStored(broker: 'redis' | 'rabbitmq', pool: string, variables: object) {
  const python = ensureSideEnvironment('beat', [join(import.meta.dirname, 'beat-requirements.txt')])
  const rig = await useTurns(broker, ['-A', 'turns_stored', '-P', pool], {
    CELERIAC_PYTHON: python,
    ...variables,
  })
  /** A new entry is due at once. */
  const save = (name: string, { label = name, seconds = 3_600, isEnabled = true } = {}) =>
    promisify(execFile)(python, ['turns_stored.py', JSON.stringify([name, label, seconds, isEnabled])], {
      cwd: import.meta.dirname,
      env: rig.env,
    })
  const fire = (name: string) => save(name).then(() => rig.waitForFiring(name))
  const listHourly = () => rig.listFired().filter((label) => !String(label).startsWith('pulse'))
  return { ...rig, save, fire, listHourly }
}

async function playEditsAndTakeovers(rig: Awaited<ReturnType<typeof useStored>>): Promise<void> {
  await rig.save('first')
  await Promise.all([rig.start('one'), rig.start('two')])
  await rig.save('pulse', { seconds: 1 })
  await rig.waitForFiring('pulse')
  await rig.save('pulse', { seconds: 1, label: 'pulse edited' })
  await rig.waitForFiring('pulse edited')
  await rig.save('pulse', { seconds: 1, isEnabled: false })
  await rig.save('disabled', { isEnabled: false })
  await rig.fire('second')
  const firings = rig.listFired().length

  const thaw = await freezeHolder(rig)
  await rig.fire('paused')
  await thaw()
  ;(await rig.findHolder()).worker.child.kill('SIGKILL')
  await rig.fire('killed')
  await rig.findHolder()
  expect(rig.listHourly()).toEqual(['first', 'second', 'paused', 'killed'])
  expect(rig.listFired()).toHaveLength(firings + 2)
}

test("django-celery-beat's entries fire once through edits, takeovers and an outage of the database", async () => {
  const database = await createTestDatabase({ isMigrated: false })
  const { proxy, url } = await TcpProxy.before(database.url)
  onTestFinished(() => proxy.close().then(() => database.drop()))
  const rig = await useStored('rabbitmq', 'prefork', {
    DJANGO_SETTINGS_MODULE: 'turns_settings',
    TURNS_DATABASE: url,
  })
  await playEditsAndTakeovers(rig)

  await rig.save('outage')
  await rig.waitForLines('sending', 1)
  proxy.refuse()
  proxy.cut()
  rig.go()
  await rig.waitForFiring('outage')
  await rig.findHolder()
  proxy.admit()
  await rig.fire('back')
  await rig.findHolder()
  expect(rig.listHourly().slice(4)).toEqual(['outage', 'back'])
}, 900_000)

test("RedBeat's entries fire once through edits and takeovers, whatever its lock's timeout", async () => {
  await playEditsAndTakeovers(await useStored('redis', 'gevent', {}))
}, 900_000)
