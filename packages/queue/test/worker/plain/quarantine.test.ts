import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { newCall } from '@celeriac/celery'
import { silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { MemoryBackend } from '../../../src/index.ts'
import { PlainTask } from '../../../src/worker/plain/plain-task.ts'
import { countedCopyOf, Quarantine } from '../../../src/worker/plain/quarantine.ts'

const call = newCall('id', 'crash', [], {})
const child = { resize: async () => {}, stop: async () => {} }

/** Gives a call of a classic queue to one new worker after another. Each dies if it runs the call itself. */
async function countDeaths(backend, directory: string | null = null): Promise<number> {
  let headers = {}
  for (let deaths = 1; deaths < 10; deaths++) {
    const node = { logger: silentLogger() }
    const quarantine = new Quarantine({ createPool: () => child, directory }, node, { backend })
    const first = {
      queue: 'celery',
      body: Buffer.of(),
      headers,
      redelivered: true,
      deliveryCount: 0,
      ack() {},
    }
    const isCopied = quarantine.needsCopy(first, call)
    if (isCopied) headers = countedCopyOf(first).headers
    const task = new PlainTask(
      call,
      { options: {} },
      { ...first, headers, redelivered: !isCopied },
      'worker',
      'key',
    )
    const pool = await new Promise((resolve) => {
      void quarantine.run(task, {}, (chosen) => new Promise(() => resolve(chosen)))
    })
    if (pool === child) return deaths
  }
  return Infinity
}

test('a task that kills its workers is found by a marker in the result backend', async () => {
  const backend = new MemoryBackend()
  await backend.start()
  expect(await countDeaths(backend)).toBe(2)
})

test('a marker in the data directory finds it too', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-quarantine-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  expect(await countDeaths({ name: 'rpc' }, directory)).toBe(2)
})

test('without a shared backend, its copies count the deaths', async () => {
  expect(await countDeaths({ name: 'rpc' })).toBe(3)
})
