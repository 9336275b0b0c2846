import type { IncomingMessage } from 'node:http'
import { expect, test } from 'vitest'
import { isOwnPage } from '../../src/accounts/session-cookie.ts'

test.each([
  [{ host: 'console.test', origin: 'http://console.test' }, true],
  [{}, false],
  [{ origin: 'null' }, false],
  [{ host: '', origin: 'file://' }, false],
])('a page is our own only under a host: %j', (headers, isOwn) => {
  const request = { headers: { 'x-celeriac-console': '1', ...headers } }
  expect(isOwnPage(request as unknown as IncomingMessage)).toBe(isOwn)
})
