import { Writable } from 'node:stream'
import { expect, test } from 'vitest'
import { createLogger } from '../src/logger.ts'
import { gatheredLines, keepAsJson } from '../src/process-output.ts'

function setup() {
  const writes: string[] = []
  const stream = new Writable({
    write(chunk, _encoding, done) {
      writes.push(String(chunk))
      done()
    },
  })
  keepAsJson(stream, 'worker', 'stderr')
  const records = (): unknown[] =>
    writes
      .join('')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
  return { stream, writes, records }
}

test('text becomes one log line for each write, without passwords, and JSON lines pass', async () => {
  const { stream, records } = setup()
  for (const chunk of ['Error: x\n  at y\n', '\n', '{"own":1}\n', '{ a: 1 }\n']) stream.write(chunk)
  await new Promise((resolve) => stream.write(Buffer.from('amqp://u:p@h'), resolve))
  expect(records()).toMatchObject([
    { level: 'error', service: 'worker', stream: 'stderr', msg: 'Error: x\n  at y' },
    { own: 1 },
    { level: 'warn', msg: '{ a: 1 }' },
    { msg: 'amqp://u:***@h' },
  ])
})

test('info lines of one moment are written together, and a warning at once and after them', async () => {
  const { stream, writes, records } = setup()
  const logger = createLogger({ service: 'worker', level: 'info', destination: gatheredLines(stream) })
  logger.info('a')
  logger.warn('b')
  logger.info('c')
  logger.info('d')
  expect(records()).toMatchObject([{ msg: 'a' }, { msg: 'b' }])
  await Promise.resolve()
  expect([writes.length, records().length]).toEqual([2, 4])
})
