import { AppError } from '@celeriac/core'
import { createLogger } from '@celeriac/runtime'
import { expect, test } from 'vitest'
import { plainLines } from '../../src/services/plain-log.ts'

function record(isVerbose = false) {
  const lines: string[] = []
  const destination = plainLines((text) => lines.push(text.replace(/^\d\d:\d\d:\d\d /, '')), isVerbose)
  return { lines, destination, logger: createLogger({ service: 'worker', level: 'info', destination }) }
}

test.each([
  [false, 'info  ready tasks=add,mail\n'],
  [true, 'info  ready tasks=add,mail config={"pool":"inline"}\n'],
])('a plain line has the settings only if it is verbose: %s', (isVerbose, line) => {
  const { lines, logger } = record(isVerbose)
  logger.info({ tasks: ['add', 'mail'], config: { pool: 'inline' } }, 'ready')
  expect(lines).toEqual([line])
})

test('plain lines hide secrets', () => {
  const { lines, logger } = record()
  logger.warn({ password: 'hunter22', err: new Error('amqp://ada:hunter22@rabbit') }, 'refused')
  expect(lines[0]).toContain('rabbit')
  expect(lines[0]).not.toContain('hunter22')
})

test('no text can act on the terminal or pass for another log line', () => {
  const { lines, logger } = record()
  const text = '\u001b[2J\u009b\u202e\r\nforged\n    at \u001b[8m'
  logger.error({ [text]: text, nested: { text }, err: new Error(text) }, text)
  expect(lines[0]!.replaceAll('\n    at ', '').trimEnd()).not.toMatch(/[\p{Cc}\u202e]/u)
})

test('only an unexpected error has a stack trace', () => {
  const { lines, logger } = record()
  logger.error({ err: new AppError('CONFIG_INVALID', 'invalid') }, 'failed')
  logger.error({ err: new TypeError('broken') }, 'failed')
  expect(lines.map((line) => line.includes('\n    at '))).toEqual([false, true])
})

test('a repeated warning is shown again after half a minute', () => {
  const { lines, destination } = record()
  for (const attempt of [10, 11, 39, 40])
    destination.write(
      JSON.stringify({ level: 'warn', time: `2027-01-01T00:00:${attempt}Z`, msg: 'down', attempt }),
    )
  expect(lines).toEqual(['warn  down attempt=10\n', 'warn  down attempt=40\n'])
})
