/** Webhooks as https://www.standardwebhooks.com specifies them. */
import { createHmac } from 'node:crypto'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import type { Instant } from '@celeriac/core'
import type { Notice } from '../notice.ts'
import type { Refusal } from '../outcome.ts'
import type { WebhookTarget } from '../targets.ts'

/** Signs with each secret, so that a receiver can change its own at any time. */
export function signedHeaders(
  { id, body, now }: { readonly id: string; readonly body: string; readonly now: Instant },
  secrets: readonly string[],
): Record<string, string> {
  const timestamp = String(Math.floor(now / 1_000))
  const signatures = secrets.map((secret) => {
    const key = Buffer.from(secret.slice('whsec_'.length), 'base64')
    return `v1,${createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')}`
  })
  return { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': signatures.join(' ') }
}

/** A redirect is not followed, since it leads to an address that no administrator has named. */
export function callWebhook(
  target: WebhookTarget,
  { id, payload }: Notice,
  now: Instant,
  signal: AbortSignal,
): Promise<Refusal | null> {
  const url = new URL(target.url)
  const body = JSON.stringify(payload)
  const headers = {
    'user-agent': 'celeriac',
    ...target.headers,
    'content-type': 'application/json',
    ...signedHeaders({ id, body, now }, target.secret),
  }
  const request = url.protocol === 'https:' ? httpsRequest : httpRequest
  return new Promise((resolve, reject) => {
    request(url, { method: 'POST', headers, signal, agent: false }, (response) => {
      resolve(refusalOf(response, now))
      // The body is of no interest, and may have no end.
      response.destroy()
    })
      .on('error', reject)
      .end(body)
  })
}

function refusalOf({ statusCode: status = 0, headers }: IncomingMessage, now: Instant): Refusal | null {
  if (status >= 200 && status < 300) return null
  const asked = headers['retry-after'] ?? '0'
  const retryAfterMs = /^\d+$/.test(asked) ? Number(asked) * 1_000 : Date.parse(asked) - now || 0
  const hint = status < 400 ? '; redirects are not followed' : ''
  return { error: `the receiver answered ${status}${hint}`, isFinal: status === 410, retryAfterMs }
}
