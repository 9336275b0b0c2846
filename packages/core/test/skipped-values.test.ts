import { expect, test } from 'vitest'
import { newOperatorTask, withRunValues } from '../src/index.ts'

const rows = { scope: 'operators', name: 'copy.rows', from: 0, key: 'rows', place: 'whole' }
const call = {
  task: { args: [], kwargs: { rows: '…' } },
  templates: [{ path: ['kwargs', 'rows'], parts: [rows] }],
}
const code = (schema) => ({
  algoName: 'algo_local_python',
  params: { schema, params: { rows: '…' } },
  templates: [{ path: ['params', 'params', 'rows'], parts: [rows] }],
})

function join(reader, source, result = null) {
  const skipped = { ...newOperatorTask(0), state: 'skipped', result }
  const { task, params } = withRunValues(reader, {
    head: {},
    plan: { operators: [source] },
    task: () => skipped,
  })
  return task?.kwargs ?? params.params
}

test.each([
  ['a task', call],
  ['code without a schema', code(null)],
])('%s gets no argument from a skipped branch, and an empty list from a skipped for_each', (_, reader) => {
  expect([join(reader, {}), join(reader, { forEach: {} })]).toEqual([{}, { rows: [] }])
})

test('a required argument is null only if its type allows that', () => {
  const required = (type) => code({ required: ['rows'], properties: { rows: { type } } })
  expect(join(required(['integer', 'null']), {})).toEqual({ rows: null })
  expect(() => join(required('integer'), {})).toThrow('an argument with a default')
})

test.each([{ skippedBy: 'admin' }, { reuse: { kind: 'left_out' } }])(
  'work that is missing (%j) has no default',
  (result) => {
    expect(() => join(call, { forEach: {} }, result)).toThrow('is missing')
  },
)
