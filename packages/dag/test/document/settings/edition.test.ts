import { expect, test } from 'vitest'
import { editionDefaults } from '../../../src/index.ts'
import { documentWith, parsed } from '../documents.ts'
import { compile, faults } from '../workflow-documents.ts'

const edition = 2027
const python = (more = {}) => ({
  algo_name: 'python',
  params: { code: 'def run(): pass', inputs: [], outputs: [], ...more },
})
const operators = {
  usual: python(),
  own: python({ frames: 'plain' }),
  dated: { task: 't', args: ['${{ run.due_date }}', '$${{ run.id }}'] },
}
const planOf = (top: object) => parsed(documentWith(operators, top)).plan

test('edition 2027 is fixed: a further default needs a new edition', () => {
  const without = editionDefaults(null)
  const changed = Object.entries(editionDefaults(2027)).filter(([name, value]) => value !== without[name])
  expect(Object.fromEntries(changed)).toEqual({
    frames: 'pandas',
    followsIntervals: true,
    isWorkflow: true,
    hasExactSignatures: true,
    hasRarePositive: true,
  })
})

test.each([{}, { frames: 'plain' }, { parameters: { day: { type: 'date' } } }])(
  'the edition gives the plan of its options spelled out, and %j takes precedence',
  (own) => {
    expect(planOf({ edition, ...own })).toEqual(planOf({ frames: 'pandas', parameters: {}, ...own }))
  },
)

test("an operator's own option takes precedence over the edition", () => {
  const { usual, own } = compile(operators, { edition })
  expect([usual.params.frames, own.params.frames]).toEqual(['pandas', 'plain'])
})

test.each([
  [{ edition }, {}, true],
  [{ edition }, { require_inputs: false }, false],
  [{}, {}, undefined],
])('with %j and %j, deploy gets require_inputs: %s', (top, params, expected) => {
  const train = python({ outputs: [{ name: 'model', type: 'Model' }] })
  const dag = {
    operator_details: { train, deploy: { algo_name: 'deploy', params } },
    operator_rels: { train: [{ target: 'deploy' }] },
  }
  expect(planOf({ ...top, dag }).operators.at(-1)?.params['require_inputs']).toBe(expected)
})

test.each([
  [{ edition }, {}, true],
  [{ edition }, { list_answers: false }, false],
  [{ frames: 'pandas' }, {}, undefined],
])('with %j and %j, a trainer gets list_answers: %s', (top, params, expected) => {
  const dag = {
    operator_details: { train: python({ outputs: [{ name: 'model', type: 'Model' }], ...params }) },
  }
  expect(planOf({ ...top, dag }).operators[0]?.params['list_answers']).toBe(expected)
})

test('the edition can stand under dag', () => {
  expect(planOf({ dag: { edition, operator_details: operators } })).toEqual(planOf({ edition }))
})

test.each([{}, { edition: null }])('with %j, frames are converted and references stay text', (top) => {
  expect(JSON.stringify(planOf(top))).not.toMatch(/pandas|templates|parameters/)
})

test.each([
  [{ args: ['${{ parameters.dya }}'] }, { parameters: { day: 1 } }, 'dya'],
  [{ args: ['${{ operators.absent.auc }}'] }, {}, 'absent'],
  [{ args: ['${{ item }}'] }, {}, 'for_each'],
  [{ allow_failure: 'maybe' }, {}, 'allow_failure must'],
  [{}, { timeout: 'soon' }, 'timeout must'],
])('%j with %j is a warning without the edition, and an error with it', (own, top, message) => {
  const details = { a: { task: 't', ...own } }
  expect(parsed(documentWith(details, top)).warnings).toHaveLength(1)
  expect(faults(details, { edition, ...top })).toContain(message)
})

test.each([2026, 2028, 'latest', true, {}])('the edition %j is refused', (unknown) => {
  expect(faults({ a: { task: 't' } }, { edition: unknown })).toMatch(/^edition: edition must be 2027, got /)
})

test.each([
  [{ edition }, {}, true],
  [{ edition }, { rare_positive: false }, false],
  [{}, {}, undefined],
])('with %j and %j, a trainer gets rare_positive: %s', (top, params, expected) => {
  const read = { algo_name: 'read_file', params: { dataset: 1 } }
  const train = { algo_name: 'algo_local_model_forest', params: { y_col: 'y', ...params } }
  const dag = { operator_details: { read, train }, operator_rels: { read: ['train'] } }
  expect(planOf({ ...top, dag }).operators.map((each) => each.params['rare_positive'])).toEqual([
    undefined,
    expected,
  ])
})
