import { dumpDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { findings, parse, parsed, refusal } from './documents.ts'

/** An operator `b` after `a`, with these keys; `top` stands above `dag`. */
const withKeys = (keys: string, top = ''): string => `${top}
dag:
  operator_list: [a, b]
  operator_rels: { a: [{ target: b }] }
  operator_details:
    a: { algo_name: algo_local_pass_through }
    b: { algo_name: algo_local_pass_through, ${keys} }
`
const b = (keys: string, top = '') => parsed(withKeys(keys, top)).plan.operators[1]

test('merge keys take in what is not written out, the first of several first', () => {
  const top = 'x-d: &d { retries: { max: 2 }, timeout: 10m }\nx-e: &e { timeout: 1h, cn_name: e }'
  for (const keys of ['<<: *d', '<<: [*d, *e]', '<<: *d, <<: *e'])
    expect(b(keys, top)).toMatchObject({ retry: { max: 2 }, timeoutMs: 600_000 })
  expect(b('timeout: 5s, <<: *d', top)).toMatchObject({ retry: { max: 2 }, timeoutMs: 5_000 })
  expect(b('<<: *d, timeout: 5s', top)).toMatchObject({ timeoutMs: 5_000 })
  expect(findings(withKeys('<<: 5'))).toEqual(['invalid_value 7:50 dag.operator_details.b'])
  expect(findings(withKeys('timeout: 5s, <<: *d, timeout: 6s', top))[0]).toMatch(/^duplicate_key/)
})

test.each([
  ['10 minutes', 600_000],
  ['10 s', 10_000],
  ['2 hours 30 minutes', 9_000_000],
  ['1 hour and 5 min', 3_900_000],
  ['1:30:00', 5_400_000],
  ['PT1H30M', 5_400_000],
  ['P1D', 86_400_000],
])('a timeout of %s is understood', (timeout, timeoutMs) => {
  expect(b(`timeout: ${timeout}`)).toMatchObject({ timeoutMs })
})

test.each(['1:30', 'soon', '10 parsecs', 'P', 'PT'])(
  'a timeout of %s is refused with the spelling',
  (text) => {
    expect(parse(withKeys(`timeout: ${text}`))).toMatchObject({
      ok: false,
      problems: [{ code: 'invalid_value', message: expect.stringContaining('"1h30m"') }],
    })
  },
)

test('retries may be a number, with the one delay that Airflow has', () => {
  expect(b('retries: 3')).toMatchObject({ retry: { max: 3, backoffMs: 1_000, jitter: true } })
  expect(b('retries: 3, retry_delay: 5 minutes')).toMatchObject({
    retry: { max: 3, backoffMs: 300_000, backoffMaxMs: 300_000, jitter: false },
  })
  expect(b('retries: { max: 2, jitter: no }')).toMatchObject({ retry: { jitter: false } })
  expect(findings(withKeys('retries: -1'))).toEqual(['invalid_value 7:55 dag.operator_details.b.retries'])
})

test('parameters in the spelling of YAML 1.1 are what their type says', () => {
  const fit = (params: string): string => `dag:
  operator_list: [read, fit]
  operator_rels: { read: [{ target: fit }] }
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 7 } }
    fit: { algo_name: algo_local_model_2c_l, params: { y_col: yes, ${params} } }
`
  const source = fit('fit_intercept: yes, dual: No, warm_start: off, max_iter: 1_000, tol: 1e-4, C: .5')
  const result = parsed(source)
  expect(result.plan.operators[1]?.params).toMatchObject({
    y_col: 'yes',
    fit_intercept: true,
    dual: false,
    warm_start: false,
    max_iter: 1_000,
    tol: 0.0001,
    C: 0.5,
  })
  expect(result.document).toHaveProperty('dag.operator_details.fit.params.fit_intercept', 'yes')
  expect(parsed(dumpDagDocument(result.document)).plan).toEqual(result.plan)
  expect(findings(fit('fit_intercept: maybe'))).toHaveLength(1)
})

test.each([
  ["'0 0 2 * * ?'", '0 2 * * *', 'UTC'],
  ["'0 30 9 ? * 2-6 *'", '30 9 * * MON-FRI', 'UTC'],
  ["'cron(0 9 ? * MON-FRI *)'", '0 9 * * MON-FRI', 'UTC'],
  ["'0 0/15 8-17 ? * *'", '*/15 8-17 * * *', 'UTC'],
  ["'0 5/20,50 12 1/1 * ? *'", '5-59/20,50 12 */1 * *', 'UTC'],
  ['daily', '@daily', 'UTC'],
  ["'TZ=Asia/Tokyo Weekly'", '@weekly', 'Asia/Tokyo'],
  ["{ cron: '0 2 * * *', zone: Asia/Tokyo }", '0 2 * * *', 'Asia/Tokyo'],
  ["'CRON_TZ=Europe/Berlin 0 2 * * *'", '0 2 * * *', 'Europe/Berlin'],
  ["{ cron: '0 2 * * *', tz: Asia/Tokyo }", '0 2 * * *', 'Asia/Tokyo'],
  ["'0 2 * * *'\ntimezone: Asia/Tokyo", '0 2 * * *', 'Asia/Tokyo'],
])('the schedule %s is understood', (schedule, cron, timezone) => {
  const result = parsed(withKeys('', `name: x\nschedule: ${schedule}`))
  expect(result.schedule?.spec).toEqual({ cron, timezone })
  expect(result.warnings).toEqual([])
})

test('intervals and catch-up of a schedule have their usual spellings too', () => {
  const top = 'name: x\nschedule: { every: 15 minutes, catchup: no }'
  expect(parsed(withKeys('', top)).schedule).toMatchObject({
    spec: { every: '15m' },
    settings: { catch_up: 'none' },
  })
})

test.each(['15m', '15 minutes', 'every 15 minutes', "'@every 15m'", 'rate(15 minutes)', 'PT15M'])(
  'the interval %s may stand where a cron expression does',
  (text) => {
    expect(parsed(withKeys('', `name: x\nschedule: ${text}`)).schedule?.spec).toEqual({ every: '15m' })
  },
)

test("Airflow's None is no schedule, a number and a sentence are none either", () => {
  expect(parsed(withKeys('', 'name: x\nschedule: None')).schedule).toBeNull()
  for (const text of ["'15'", 'every day at nine', 'every', 'often'])
    expect(parse(withKeys('', `name: x\nschedule: ${text}`))).toMatchObject({
      ok: false,
      problems: [{ line: 2, message: expect.stringContaining('five fields') }],
    })
})

test.each([
  ["schedule: { cron: '0 2 * * *', tz: CST }", '2:36 schedule.tz'],
  ["schedule: 'TZ=CST 0 2 * * *'", '2:11 schedule'],
  ["schedule: '0 2 * * *'\ntz: CST", '3:5 tz'],
])('a time zone that cannot be is pointed at: %s', (top, place) => {
  expect(findings(withKeys('', `name: x\n${top}`))).toEqual([`invalid_value ${place}`])
})

test.each([
  ['schedule: * * * * *', 2, 11, "'* * * * *'"],
  ['schedule: */5 * * * * # often', 2, 11, "'*/5 * * * *'"],
  ['schedule: @daily', 2, 11, "'@daily'"],
  ['x-note: a: b', 2, 9, "'a: b'"],
])('%s is answered with the value in quotes', (line, row, column, suggestion) => {
  expect(parse(withKeys('', `name: x\n${line}`))).toMatchObject({
    ok: false,
    problems: [
      { code: 'yaml_syntax', line: row, column, suggestion, message: expect.stringContaining(suggestion) },
    ],
  })
})

test("keys of other systems are answered with this one's spelling", () => {
  expect(refusal(withKeys('upstream: [a]'))).toContain('write depends_on: [a, b]')
  expect(refusal(withKeys('execution_timeout: 5'))).toContain('write timeout: 10m')
})

test("Airflow's trigger rules are understood, or answered with the nearest one", () => {
  expect(b('trigger_rule: none_failed_min_one_success')).toMatchObject({ triggerRule: 'none_failed' })
  expect(parse(withKeys('trigger_rule: one_done'))).toMatchObject({
    ok: false,
    problems: [{ code: 'invalid_value', message: expect.stringContaining('all_done') }],
  })
})

test('a cron expression may have seconds, but no year', () => {
  expect(parse(withKeys('', "name: x\nschedule: '0 0 2 * * *'"))).toMatchObject({ ok: true })
  expect(parse(withKeys('', "name: x\nschedule: '0 0 2 * * * 2030'"))).toMatchObject({
    ok: false,
    problems: [{ line: 2, message: expect.stringContaining('five fields') }],
  })
})

test.each([
  ['name:\u00a0x', 1, 6, 'retype it'],
  ['name：x', 1, 5, 'full-width colon'],
  ['```yaml', 1, 1, 'remove the lines'],
])('%j is answered with the character that only looks right', (line, row, column, advice) => {
  expect(parse(`${line}${withKeys('')}`)).toMatchObject({
    ok: false,
    problems: [{ code: 'yaml_syntax', line: row, column, message: expect.stringContaining(advice) }],
  })
})
