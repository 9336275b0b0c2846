import type { IncomingFile } from '@celeriac/artifacts'
import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { headOf, Spool } from '../../src/formats/spool.ts'

const chunks = Array.from({ length: 50 }, () => randomBytes(70_000))
const content = Buffer.concat(chunks)

/** A file whose writes finish late. The write with the given number fails. */
function slowFile(failingWrite = 0) {
  let [written, writes] = [Buffer.alloc(0), 0]
  const file = {
    async write(chunk) {
      await nextTurn()
      if (++writes === failingWrite) throw new Error('the disk is full')
      written = Buffer.concat([written, chunk])
    },
    read: async (offset, length) => written.subarray(offset, offset + length),
  } as IncomingFile
  return { file, written: () => written }
}

test('each reader gets the whole stream, and so does the file', async () => {
  const { file, written } = slowFile()
  const spool = new Spool(file, Readable.from(chunks))
  await headOf(spool, 1_200_000)
  expect((await buffer(spool.chunks())).equals(content)).toBe(true)
  await spool.whole()
  expect(written().equals(content)).toBe(true)
})

test.each([1, 2, 4])('a file whose write number %i fails is never whole', async (failingWrite) => {
  const spool = new Spool(slowFile(failingWrite).file, Readable.from(chunks))
  await expect(buffer(spool.chunks())).rejects.toThrow('the disk is full')
  await expect(spool.whole()).rejects.toThrow('the disk is full')
})
