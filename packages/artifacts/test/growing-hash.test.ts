import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { appendFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { expect, onTestFinished, test } from 'vitest'
import { GrowingHash } from '../src/growing-hash.ts'
import { hashGrowingFile } from '../src/hash-thread-body.ts'

const small = [randomBytes(1_000), Buffer.from('end')]
const large = [randomBytes(1_000), Buffer.alloc(16 * 1_048_576, 'rows'), randomBytes(300_001)]

async function writeFile(chunks: readonly Buffer[]) {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-hash-'))
  const path = join(folder, 'data')
  const hash = new GrowingHash(path)
  onTestFinished(async () => {
    await hash.close()
    await rm(folder, { recursive: true })
  })
  for (const chunk of chunks) {
    await appendFile(path, chunk)
    hash.add(chunk)
  }
  return { hash, path, expected: createHash('sha256').update(Buffer.concat(chunks)).digest('hex') }
}

test.each([
  ['small', small],
  ['large', large],
])('a %s file gets the hash of all its bytes', async (_size, chunks) => {
  const { hash, expected } = await writeFile(chunks)
  expect(await hash.digest()).toBe(expected)
})

test('a large file gets its hash although the thread has ended', async () => {
  const { hash, expected } = await writeFile(large)
  await hash.close()
  expect(await hash.digest()).toBe(expected)
})

test('the thread finds the hash without the fallback', async () => {
  const { path, expected } = await writeFile(small)
  const thread = new Worker(`(${hashGrowingFile.toString()})()`, {
    eval: true,
    execArgv: [],
    workerData: path,
  })
  onTestFinished(() => thread.terminate())
  thread.postMessage({ bytes: Buffer.concat(small).length, isWhole: true })
  expect(await once(thread, 'message')).toEqual([expected])
})
