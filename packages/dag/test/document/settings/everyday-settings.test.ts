import { placeholdersIn, planFormatOf, referredValue } from '@celeriac/core'
import { expect, test } from 'vitest'
import { runTimes } from '../../../src/index.ts'
import { documentWith, parsed, refusal } from '../documents.ts'
import { compile, faults } from '../workflow-documents.ts'

const one = { a: { task: 't' } }

test('description, owner and tags are read, and stay out of the plan', () => {
  const read = parsed(documentWith(one, { description: 'Loads.\n', owner: 'risk', tags: ['a', 2026, 'a'] }))
  expect(read).toMatchObject({
    warnings: [],
    metadata: { description: 'Loads.', owner: 'risk', tags: ['a', '2026'] },
  })
  expect(read.plan).toEqual(parsed(documentWith(one)).plan)
})

test.each([
  { description: { en: 'x' } },
  { owner: { team: 'risk' } },
  { tags: { tier: 1 } },
  { tags: [{ tier: 1 }] },
  { operator_defaults: [1] },
  { operator_defaults: { retries: 'often' } },
  { operator_defaults: { queue: 'q' } },
  { defaults: { retries: 2 } },
])('a document with %j is refused with one problem', (top) => {
  expect(refusal(documentWith(one, top)).split('\n')).toHaveLength(1)
})

test('defaults give the plan of a document that writes them out', () => {
  const [retries, timeout, resources] = [{ max: 2, backoff: '1m' }, '1h', { cpu: 2 }]
  const query = { algo_name: 'sql', params: { query: 'SELECT 1' } }
  const untouched = { ask: { wait: 'approval' }, child: { run: 'other' } }
  const short = {
    query,
    off: { task: 't', retries: 0, timeout: 5 },
    delayed: { task: 't', retry_delay: 3 },
    ...untouched,
  }
  expect(compile(short, { operator_defaults: { retries, timeout, resources } })).toEqual(
    compile({
      ...short,
      query: { ...query, retries, timeout, resources },
      delayed: { ...short.delayed, retries: 2, timeout },
    }),
  )
})

test('a schedule can start paused, and other spellings lead there', () => {
  expect(
    parsed(documentWith(one, { schedule: { cron: '15m', start_paused: 'yes' } })).schedule,
  ).toMatchObject({
    spec: { every: '15m' },
    startsPaused: true,
  })
  expect(faults(one, { schedule: { every: '1h', paused: true } })).toContain('start_paused: true')
})

const reading = (name: string) => ({ a: { task: 't', args: [`\${{ ${name} }}`] } })

test.each([
  ['due_date.minus_3d', '2024-02-27'],
  ['due_date.minus_1d.compact', '20240229'],
  ['due_date.plus_44w.year', '2025'],
  ['due_at.minus_90m', '2024-02-29T23:30:00.000Z'],
  ['due_at.plus_6h.hour', '07'],
])('run.%s is %s, and older schedulers leave the plan alone', (name, value) => {
  const { plan } = parsed(documentWith(reading(`run.${name}`)))
  const context = { ...runTimes(Date.parse('2024-03-01T01:00:00Z')), parameters: {} }
  const values = plan.operators
    .flatMap(placeholdersIn)
    .map((each) => referredValue(each, { id: '', context }))
  expect([values, planFormatOf(plan)]).toEqual([[value], 3])
})

test.each([
  ['run.due_date - 3 days', 'run.due_date.minus_3d'],
  ['run.due_date.minus_3h', 'shifts such as minus_3d'],
  ['run.id.minus_3d', 'only dates'],
])('%s is refused with advice', (name, advice) => {
  expect(faults(reading(name), { parameters: {} })).toContain(advice)
})
