import { expect, test } from 'vitest'
import { createGate } from '../../src/accounts/gate.ts'

test.each([
  ['127.0.0.1', {}, false],
  ['::1', {}, false],
  ['192.0.2.1', {}, true],
  ['::ffff:192.0.2.127', {}, true],
  ['127.0.0.1', { forwarded: 'for=192.0.2.1' }, true],
  ['127.0.0.1', { 'x-real-ip': '192.0.2.1' }, true],
])('a request for metrics from %s with %j needs a token: %s', async (remoteAddress, headers, isNeeded) => {
  const refusal = new Error('no token')
  const gate = createGate({ callerOf: () => Promise.reject(refusal) }, false, '')
  const request = { method: 'GET', headers, socket: { remoteAddress } }
  expect(await gate(request, 'loopback').catch((error) => error)).toBe(isNeeded ? refusal : null)
})
