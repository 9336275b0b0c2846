import { createAlgorithmCatalog, parseDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { signedHeaders } from '../../src/notifications/channels/webhook.ts'
import { mostAttempts, outcomeOf } from '../../src/notifications/outcome.ts'
import { targetsSetting } from '../../src/notifications/targets.ts'
import { secret } from './receivers.ts'

test('the signature is that of the example of Standard Webhooks, once for each secret', () => {
  const message = { id: 'msg_p5jXN8AQM9LWM0D4loKWxJek', body: '{"test": 2432232314}', now: 1_614_265_330_999 }
  const signatures = signedHeaders(message, [`whsec_${'A'.repeat(32)}`, secret])['webhook-signature']
  expect(signatures?.split(' ')).toEqual([
    expect.stringMatching(/^v1,/),
    'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
  ])
})

test('pauses double from five seconds to an hour, and end after three days', () => {
  const outcomes = Array.from({ length: mostAttempts }, (_, index) =>
    outcomeOf({ error: 'no' }, index + 1, 0),
  )
  const pauses = outcomes.flatMap((outcome) => (outcome.state === 'pending' ? [outcome.retryInMs] : []))
  expect([pauses[0], pauses[1], pauses.at(-1)]).toEqual([5_000, 10_000, 3_600_000])
  expect(pauses.reduce((sum, ms) => sum + ms) / 86_400_000).toBeCloseTo(3, 1)
  expect(outcomes.at(-1)?.state).toBe('failed')
  expect(outcomeOf({ error: 'no', retryAfterMs: Infinity }, 1, 0)).toMatchObject({ retryInMs: 3_600_000 })
})

test.each([
  ['{"a": hidden', 'must be JSON'],
  [{ 'https://hidden': {} }, 'names of letters'],
  [{ a: { kind: 'hidden' } }, 'a.kind: a target is'],
  [{ a: { kind: 'webhook', url: 'ftp://hidden', secret } }, 'a.url: must be a URL'],
  [{ a: { kind: 'webhook', url: 'https://hidden', secret: 'hidden' } }, 'a.secret.0: must be whsec_'],
  [
    { a: { kind: 'email', url: 'smtp://u:hidden@h?debug=1', from: 'a@b', to: 'a@b' } },
    'a.url: must name a host',
  ],
  [{ a: { kind: 'task', task: 'hidden', on: ['failed'] } }, 'a.on.0'],
])('the targets %j are refused with the place and without the value', (value, expected) => {
  const message = targetsSetting().safeParse(value).error?.message
  expect(message).toContain(expected)
  expect(message).not.toContain('hidden')
})

function read(notify: string) {
  const source = `notify: ${notify}\ndag: {operator_list: [a], operator_details: {a: {task: add}}}`
  const parsed = parseDagDocument(source, {
    algorithms: createAlgorithmCatalog([]),
    notifyTargets: ['team', 'pager'],
  })
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems))
  return { rules: parsed.plan.notify, warnings: parsed.warnings }
}

test('a missed deadline goes to those who hear of failures, unless the document names others', () => {
  expect(read('{on_failure: team, on_success: [pager], deadline: 2 hours}')).toEqual({
    rules: { failure: ['team'], success: ['pager'], deadline: ['team'], deadlineMs: 7_200_000 },
    warnings: [],
  })
  expect(read('{on_failure: team, on_deadline: []}').rules?.deadline).toEqual([])
})

test.each([
  ['hidden@example.org', 'notify'],
  ['{on_failure: "https://example.org/hidden"}', 'notify.on_failure'],
  ['{on_failure: {task: hidden}}', 'notify.on_failure'],
  ['{on_failure: [{task: hidden}]}', 'notify.on_failure[0]'],
  ['{on_failur: team}', 'notify.on_failur'],
  ['{deadline: 400d}', 'notify.deadline'],
])('notify: %s is refused, and the message does not repeat the value', (notify, path) => {
  expect(() => read(notify)).toThrow(`"path":"${path}"`)
  expect(() => read(notify)).not.toThrow('hidden')
})

test('a misspelt target is refused with the nearest name', () => {
  expect(() => read('{on_failure: pagr}')).toThrow('did you mean pager?')
})

test('a target that is not set up here only gets a warning', () => {
  expect(read('{on_failure: night-shift}').warnings).toMatchObject([{ code: 'unusable_notification' }])
})
