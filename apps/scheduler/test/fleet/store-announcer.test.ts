import { fileUrlOf, readStoreId } from '@celeriac/artifacts'
import { buildTopology } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { StoreAnnouncer } from '../../src/fleet/store-announcer.ts'

test('schedulers agree on the id of their store, and announce it to Celeriac workers only', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-announcer-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const root = fileUrlOf(folder)
  const sent: unknown[] = []
  const clock = new FakeClock()
  const publish = async ([message]: { body: Uint8Array }[]) =>
    sent.push(JSON.parse(Buffer.from(message!.body).toString()))
  const workers = [
    { name: 'ours', software: 'celeriac 0.2.0' },
    { name: 'stock', software: 'py-celery 5.5.0' },
  ]
  const deps = {
    broker: { publish },
    topology: buildTopology(),
    artifacts: { root },
    clock,
    logger: silentLogger(),
    liveWorkers: () => workers,
  }
  await Promise.all([1, 2].map(() => new StoreAnnouncer(deps as never).start()))
  clock.advance(30_000)
  const announcement = {
    method: 'artifact_store',
    destination: ['ours'],
    arguments: { root, id: await readStoreId(root) },
  }
  await expect.poll(() => sent).toMatchObject([announcement, announcement])
})
