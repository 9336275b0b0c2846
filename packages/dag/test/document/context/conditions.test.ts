import { resolvedOperator } from '@celeriac/core'
import { runTimes } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { aResult, RunHarness } from '../../../../core/test/builders.ts'
import { documentWith, parsed, refusal } from '../documents.ts'

const pass = { algo_name: 'algo_local_pass_through' }
const deploying = (more: object, others: object = {}): string =>
  documentWith(
    {
      evaluate: pass,
      deploy: { task: 'deploy', when: 'evaluate.auc > bar', ...more },
      tell: { ...pass, depends_on: 'deploy' },
      ...others,
    },
    { parameters: { bar: 0.75, regions: ['eu'] } },
  )

function started(more: object = {}): RunHarness {
  const harness = new RunHarness(parsed(deploying(more)).plan)
  harness.run.head = {
    ...harness.run.head,
    context: { ...runTimes(0), parameters: { bar: 0.8, regions: ['eu'] } },
  }
  return harness.start()
}
const sentToGuard = (harness: RunHarness) =>
  resolvedOperator(harness.run, harness.task('deploy.when').ordinal).params

test('a condition waits for the operator that it names, and is given its metrics and the values of the run', () => {
  const harness = started()
  expect(harness.task('deploy.when').state).toBe('pending')
  harness.succeed('evaluate', aResult({ metrics: { auc: 0.9 } }))
  expect(harness.states()).toMatchObject({ 'deploy.when': 'ready', deploy: 'pending' })
  expect(sentToGuard(harness)).toEqual({
    expression: '"evaluate.auc" > bar',
    values: { 'parameters.bar': { type: 'number', value: 0.8 } },
    metrics: { evaluate: { auc: 0.9 } },
  })
  harness.succeed('deploy.when')
  expect(harness.task('deploy').state).toBe('ready')
})

test.each(['all_success', 'all_done', 'none_failed', 'one_success', 'one_failed', 'always'])(
  'under %s an operator runs after a true condition only, and not if the worker cannot evaluate it',
  (rule) => {
    const after = (end: (harness: RunHarness) => unknown): string => {
      const harness = started({ trigger_rule: rule, when: 'bar > 0', depends_on: 'evaluate' })
      if (rule === 'one_failed' || rule === 'all_done') harness.fail('evaluate')
      else harness.succeed('evaluate')
      end(harness)
      return harness.task('deploy').state
    }
    expect(after((harness) => harness.succeed('deploy.when'))).toBe('ready')
    expect(after((harness) => harness.succeed('deploy.when', aResult({ skipped: 'false' })))).toBe('skipped')
    expect(after((harness) => harness.fail('deploy.when', false))).toBe('upstream_failed')
  },
)

test('a rerun of the operator alone evaluates its condition anew', () => {
  const harness = started()
  for (const id of ['evaluate', 'deploy.when', 'deploy', 'tell']) harness.succeed(id)
  harness.send({ type: 'rerun_requested', from: harness.task('deploy').ordinal, only: true })
  expect(harness.states()).toEqual({
    evaluate: 'succeeded',
    'deploy.when': 'ready',
    deploy: 'pending',
    tell: 'succeeded',
  })
})

test.each([
  ['${{ parameters.bar > 1 }}', '"parameters.bar" > 1'],
  [
    '"evaluate".auc > 1.5e3 AND \'a.b\' IN (${{ parameters.regions }})',
    "\"evaluate.auc\" > 1.5e3 AND 'a.b' IN ( 'eu' )",
  ],
  [false, 'false'],
])('%s is evaluated as %s', (when, expression) => {
  expect(sentToGuard(started({ when }))['expression']).toBe(expression)
})

test.each([
  [deploying({ when: 'evalute.auc > 0' }), 'did you mean evaluate?'],
  [deploying({ when: 'parameters.baz' }), 'did you mean parameters.bar?'],
  [deploying({ when: 'tell.rows > 0' }), 'form a cycle'],
  [deploying({ when: '(bar > 0' }), 'unmatched quote or parenthesis'],
  [deploying({ when: "'eu' IN regions" }), 'is a list'],
  [deploying({ trigger_rule: 'one_success' }), 'may not exist yet'],
  [deploying({}, { 'deploy.when': pass }), 'that id is taken'],
])('a condition that cannot work is refused with its document: %#', (source, message) => {
  expect(refusal(source)).toContain(message)
})

test('an operator that always runs cannot be fed', () => {
  const dag = {
    operator_list: ['a', 'b'],
    operator_rels: { a: [{ target: 'b' }] },
    operator_details: { a: pass, b: { ...pass, trigger_rule: 'always' } },
  }
  expect(refusal(JSON.stringify({ dag }))).toContain('use all_done')
})

test('a rollback must follow an operator, or it would always run', () => {
  const rollback = (more: object) =>
    documentWith({ a: pass, b: { ...pass, trigger_rule: 'one_failed', ...more } })
  expect(refusal(rollback({}))).toContain('would run in every run')
  expect(() => parsed(rollback({ depends_on: 'a' }))).not.toThrow()
})

test.each(['! parameters.dry', '!parameters.dry'])('YAML does not swallow the negation of %s', (when) => {
  const source = `parameters: { dry: true }
dag:
  operator_list: [a]
  operator_details:
    a:
      task: deploy
      when: ${when}
`
  expect(refusal(source)).toContain('tag')
})

test.each([
  ['evaluate.rows >', 'a value is missing after >'],
  ['evaluate.rows > AND bar > 1', 'a value is missing after >'],
  ['(bar >= ) or true', 'a value is missing after >='],
  ['bar > 1 and -- later', 'a value is missing after AND'],
  ['bar is not', 'a value is missing after NOT'],
  ['> 1', 'a value is missing before >'],
  ['bar > 1 && bar < 2', 'write AND instead of &&'],
  ['bar => 1', 'write >= instead of =>'],
  ['evaluate.auc 0.7', 'an operator is missing'],
  ['CASE WHEN bar > 1 THEN true', 'CASE has no END'],
  ['bar BETWEEN 1', 'BETWEEN has no AND'],
  ['{{ params.bar }} > 1', 'has no braces'],
  ['params.bar > 1', 'did you mean parameters?'],
])('the condition %s is refused before anything runs', (when, message) => {
  expect(refusal(deploying({ when }))).toContain(message)
})

test.each([
  'bar >= -1 AND NOT (bar <> 2 OR bar != +3)',
  "bar NOT IN (1, 2,) AND bar IS NOT NULL AND 'it''s.x' NOT LIKE 'a>' || 'b'",
  'bar NOT BETWEEN 1e-3 AND .5 OR bar NOT NULL',
  'CASE WHEN bar::INT ** 2 == 1_000 THEN true ELSE pi() > 3 END',
  "run.due_date - INTERVAL 1 DAY > DATE '2024-01-01' /* > */",
  'bar IS NOT DISTINCT FROM ${{ parameters.bar }}',
])('the condition %s is accepted', (when) => {
  expect(parsed(deploying({ when })).warnings).toEqual([])
})
