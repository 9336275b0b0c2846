import { systemClock } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { RefusalLog } from '../../src/http/refusal-log.ts'
import { startApi } from '../api/api-harness.ts'
import { recordedLogger, startGuessing } from './wrong-tokens.ts'

// wrong-tokens-memory.itest.ts sends enough of them to show a leak of memory.
test('100 wrong tokens are 100 refusals, and three lines of log without a token', async () => {
  const { sendWrongTokens, expectRefusals } = await startGuessing()
  await sendWrongTokens(100)
  expectRefusals([1, 10, 100])
})

const refusal = (address: string) => ({ address, code: 'AUTH_TOKEN_INVALID' as const, requestId: 'r' })

test('an address that was quiet for ten minutes starts again', () => {
  const { logger, lines } = recordedLogger()
  const clock = new FakeClock()
  const log = new RefusalLog({ clock, logger })
  for (let count = 0; count < 5; count++) log.add(refusal('10.0.0.1'))
  clock.advance(10 * 60_000 + 1)
  log.add(refusal('10.0.0.1'))
  expect(lines.map(({ refusals }) => refusals)).toEqual([1, 1])
})

test('many addresses write not more than sixty lines a minute, and what was left out is counted', () => {
  const { logger, lines } = recordedLogger()
  const clock = new FakeClock()
  const log = new RefusalLog({ clock, logger })
  for (let count = 0; count < 5_000; count++) log.add(refusal(`10.0.${count >> 8}.${count & 255}`))
  expect(lines).toHaveLength(60)
  clock.advance(60_000)
  log.add(refusal('10.9.9.9'))
  expect(lines.slice(60)).toMatchObject([
    { msg: 'refused requests of more addresses were not logged', addresses: 4_940 },
    { remote_address: '10.9.9.9', refusals: 1 },
  ])
})

test('a right token is not logged', async () => {
  const { logger, lines } = recordedLogger()
  const api = await startApi({ logger, clock: systemClock })
  onTestFinished(() => api.close())
  expect((await api.call('GET', '/api/v1/runs')).status).toBe(200)
  expect(lines).toEqual([])
})
