/** RabbitMQ, with no limit store and no scheduler. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { patiently } from './probe-rig.ts'
import { useUpsets } from './upset-rig.ts'

const minutes = 600_000

/** A call's notice is sent long before the worker has run another call that takes a second. */
async function kill(
  rig: Awaited<ReturnType<typeof useUpsets>>,
  worker: { child: { kill(signal: 'SIGKILL'): void } },
) {
  await rig.waitFor('start', 'lost')
  await rig.send('early', 'later', 'key', null, { countdown: 1 })
  await rig.waitFor('end', 'later')
  worker.child.kill('SIGKILL')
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
    if (task === 'early') await kill(rig, worker)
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
  'a caller with rpc:// gets WorkerLostError if the worker is killed',
  async () => {
    const rig = await useUpsets('rabbitmq')
    const { broker, prefix } = rig.names
    const caller = new Celeriac({ broker, prefix, backend: 'rpc://', history: false, logger: silentLogger() })
    onTestFinished(() => caller.stop())
    const start = () => rig.start('one', ['-c', '2'], rig.configure({ has_store: false, backend: 'rpc://' }))
    const worker = await start()
    const lost = await caller.sendTask('early', ['lost', 'key', 'never'])
    await kill(rig, worker)
    await worker.closed
    await start()
    await expect(lost.get({ timeout: 120 })).rejects.toMatchObject({ excType: 'WorkerLostError' })
  },
  minutes,
)
