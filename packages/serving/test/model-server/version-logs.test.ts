import { encodeJson } from '@celeriac/contracts'
import { maxMessageBytes } from '@celeriac/core'
import type { PoolChild } from '@celeriac/python-pool'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { VersionLogs } from '../../src/model-server/version-logs.ts'

test.for(['', '\u0001'.repeat(90), '\u0001'.repeat(16_000)])(
  'a log keeps its latest lines, masked, and fits into a message (%#)',
  (filler) => {
    const logs = new VersionLogs(new FakeClock(), (text) => text.replace('hunter2', '***'))
    const child: Pick<PoolChild, 'onOutput'> = {}
    logs.capture('a', child)
    for (let line = 1; line <= 1_500; line++)
      child.onOutput?.({ bytes: Buffer.from(`${line} hunter2${filler}`), omitted: 0 }, 'stdout')
    logs.note('b', 'loading failed', new Error('hunter2 is wrong'))
    expect(logs.read('a').length).toBeLessThanOrEqual(1_000)
    expect(logs.read('a').at(-1)?.text).toBe(`1500 ***${filler}`)
    expect(encodeJson(logs.read('a')).byteLength).toBeLessThan(maxMessageBytes)
    expect(logs.read('b')).toMatchObject([{ text: 'loading failed: *** is wrong' }])
  },
)
