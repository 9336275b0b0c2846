import { FakeClock } from '@celeriac/testkit'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { expect, test } from 'vitest'
import { encodeFrame } from '../src/frame-codec.ts'
import { PoolChild, type JobEnd } from '../src/pool-child.ts'

const aSocket = (): Socket =>
  new Duplex({ allowHalfOpen: false, read: () => {}, write: (_chunk, _encoding, done) => done() }) as Socket

test('a last result counts even if the exit of its process is reported first', async () => {
  const [control, stdout, stderr] = [aSocket(), aSocket(), aSocket()]
  const pid = spawn('sleep', ['60'], { detached: true, stdio: 'ignore' }).pid!
  const child = new PoolChild(
    { childId: 'c1', pid, control, stdout, stderr },
    { clock: new FakeClock(), lineBytes: 100, listener: { onIdle: () => {}, onGone: () => {} } },
  )
  control.push(encodeFrame({ type: 'ready' }))
  await once(control, 'data')
  const request = { type: 'unload', delivery_id: 'd1', unload: [] } as const
  const ended = new Promise<JobEnd>((onEnd) =>
    child.begin({ request, logs: null, onProgress: () => {}, onEnd }),
  )
  child.onExited({ exit_code: 0, signal: null })
  const result = { type: 'result', delivery_id: 'd1', status: 'SUCCESS', result: {}, is_last: true }
  if (!control.destroyed) control.push(encodeFrame(result))
  for (const socket of [control, stdout, stderr]) socket.push(null)
  expect([(await ended).kind, child.end]).toEqual(['result', 'recycled'])
})
