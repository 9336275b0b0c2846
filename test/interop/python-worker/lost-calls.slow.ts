/** RabbitMQ, with no limit store and no scheduler. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { TcpProxy } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { patiently } from './probe-rig.ts'
import { useUpsets } from './upset-rig.ts'

const minutes = 600_000

/** A notice is sent long before the worker has run a call that is delayed by a second. */
async function waitForNotices(rig: Awaited<ReturnType<typeof useUpsets>>, name: string): Promise<void> {
  await rig.waitFor('start', 'lost')
  await rig.send('early', name, 'key', null, { countdown: 1 })
  await rig.waitFor('end', name)
}

test.each([
  ['is killed', 'early', 'prefork'],
  ['is crashed at once by the call', 'crash', 'threads'],
])(
  'the backend, the errback and the chord get WorkerLostError if the worker %s',
  async (_, task, pool) => {
    const rig = await useUpsets('rabbitmq')
    const results = join(rig.folder, 'results')
    mkdirSync(results)
    const readResult = (id: string): string => {
      const file = readdirSync(results).find((name) => name.endsWith(`meta-${id}`))
      return file === undefined ? '' : readFileSync(join(results, file), 'utf8')
    }
    const start = () =>
      rig.start(
        'one',
        ['-c', '2', '-P', pool],
        rig.configure({ has_store: false, pool, backend: `file://${results}` }),
      )
    const worker = await start()
    await rig.app.sendTask('send_member', [task])
    if (task === 'early') {
      await waitForNotices(rig, 'later')
      worker.child.kill('SIGKILL')
    }
    await worker.closed
    await start()
    await vi.waitFor(() => expect(readResult('lost')).toContain('WorkerLostError'), patiently)
    await rig.waitFor('end', 'lost WorkerLostError')
    await vi.waitFor(() => expect(readResult('body')).toMatch(/ChordError.*WorkerLostError/), patiently)
    expect(rig.list('start').filter((name) => name === 'lost')).toHaveLength(1)
  },
  minutes,
)

test(
  'a caller with rpc:// gets WorkerLostError if the worker is killed, but not if it only reconnects',
  async () => {
    const rig = await useUpsets('rabbitmq')
    const { broker, prefix } = rig.names
    const caller = new Celeriac({ broker, prefix, backend: 'rpc://', history: false, logger: silentLogger() })
    onTestFinished(() => caller.stop())
    const { proxy, url } = await TcpProxy.before(broker)
    onTestFinished(() => proxy.close())
    const start = () =>
      rig.start('one', ['-c', '3'], rig.configure({ has_store: false, broker: url, backend: 'rpc://' }))
    const worker = await start()
    const survivor = await caller.sendTask('early', ['survivor', 'key', 'go'])
    const lost = await caller.sendTask('early', ['lost', 'key', 'never'])
    await waitForNotices(rig, 'before')
    proxy.cut()
    await waitForNotices(rig, 'reconnected')
    rig.open('go')
    expect(await survivor.get({ timeout: 120 })).toBe('survivor')
    await waitForNotices(rig, 'after')
    worker.child.kill('SIGKILL')
    await worker.closed
    const next = await start()
    await expect(lost.get({ timeout: 120 })).rejects.toMatchObject({ excType: 'WorkerLostError' })
    expect(next.output).toContain(lost.id)
    expect(next.output).not.toContain(survivor.id)
  },
  minutes,
)
