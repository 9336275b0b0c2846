import { connectionsOf, fillExact, stringifyExact } from '@celeriac/core'
import { listStepCode, parseDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { builtinCatalog } from '../builtin-catalog.ts'

const algorithms = builtinCatalog()

function parse(params: object, keys = {}) {
  const step = { algo_name: 'python', params: { code: 'x', script: true, ...params }, ...keys }
  const document = { parameters: { city: 'Oslo' }, dag: { operator_details: { step } } }
  return parseDagDocument(JSON.stringify(document), { algorithms })
}

function planOf(params: object) {
  const parsed = parse(params)
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems))
  return parsed.plan
}

const output = (path: string, type = 'Table') => ({ outputs: [{ name: 'out', type, path }] })

test.each([
  [{ script: false, args: ['-v'] }, 'set script: true'],
  [{ script: false, ...output('a.csv') }, 'set script: true'],
  [{ params: { a: 1 } }, 'takes its values in args'],
  [{ script: false, env: { A: 'b' } }, 'set script: true'],
  [{ env: { 'A=B': 'c' } }, 'letters, digits and underscores'],
  [{ env: { A: '${{ parameters.city }}' } }, 'values of a run in args'],
  [{ env: '${{ parameters.city }}' }, 'env cannot hold'],
  [{ env: { CELERIAC_RUN_ID: 'a' } }, 'are reserved'],
  [{ env: { MLFLOW_TRACKING_URI: 'a' }, mlflow: 'a' }, 'connection in mlflow'],
  [{ row_wise: true }, 'cannot have row_wise'],
  [{ args: '--epochs 5' }, 'must be array'],
  [{ inputs: [{ name: 'model', type: 'Model', required: false }] }, 'inputs are files'],
  [output('../a.csv'), 'the path'],
  [output('/a.csv'), 'the path'],
  [output('a.xlsx'), '.csv, .tsv or .parquet'],
  [output('${{ parameters.city }}.csv'), 'write a fixed one'],
  [output('models:/a/1', 'Model'), 'connection in mlflow'],
  [{ outputs: ['a', { name: 'b', path: 'outputs/a.csv' }] }, 'two ports have the path'],
  [{ mlflow: 'https://mlflow.example.org' }, 'name of a connection'],
  [{ mlflow: '${{ parameters.city }}' }, 'name of a connection'],
])('%j gets one message', (params, message) => {
  const parsed = parse(params)
  expect(parsed).toMatchObject({ ok: false, problems: [{ message: expect.stringContaining(message) }] })
  expect(JSON.stringify(parsed)).not.toContain('example.org')
})

test('a value of the run fills an argument, and cannot become an option', () => {
  const plan = planOf({ args: ['--city', '${{ parameters.city }}'] })
  expect(JSON.stringify(plan)).toContain('"startsArgument":true')
})

test('the step goes to a worker with its MLflow connection', () => {
  const { operators } = planOf({ mlflow: 'Tracking' })
  expect(operators.flatMap((each) => connectionsOf(each, { id: 'r' }))).toEqual(['tracking'])
})

test('the mode, the arguments, the paths and the server all count as code', () => {
  const steps = [{}, { script: false }, { args: ['-v'] }, output('a.csv'), { mlflow: 'a' }, { mlflow: 'b' }]
  expect(new Set(steps.map((params) => listStepCode(planOf(params)).get('step'))).size).toBe(steps.length)
})

test('env counts as code, whatever the order of its names', () => {
  const readCode = (env: object) => listStepCode(planOf({ env })).get('step')
  expect(readCode({ A: 'a' })).not.toBe(readCode({ A: 'b' }))
  expect(readCode({ AA: 'a', B: 'b' })).toBe(readCode({ B: 'b', AA: 'a' }))
  expect(planOf({}).operators[0]?.params).not.toHaveProperty('env')
})

test('a secret in env gets a warning', () => {
  const parsed = parse({ env: { CRM_TOKEN: 't9Xq51c0e7a9Lm42Zr8w' } })
  expect(parsed.ok).toBe(true)
  expect(JSON.stringify(parsed)).toContain('stored_secret')
})

test('a whole float stays a float in args and env', () => {
  const written = "{ code: x, script: true, args: [1.0, 1, '${{ parameters.share }}'], env: { A: 3.0 } }"
  const source = `parameters: { share: 2.0 }\ndag: { operator_details: { step: { algo_name: python, params: ${written} } } }`
  const parsed = parseDagDocument(source, { algorithms })
  const step = parsed.ok ? parsed.plan.operators[0] : undefined
  if (step === undefined) throw new Error(JSON.stringify(parsed))
  const details = { value: { params: step.params }, form: step.form ?? null }
  const sent = stringifyExact(fillExact(details, step.templates ?? [], () => ({ value: 2, form: 'float' })))
  expect(sent).toContain('"args":[1.0,1,2.0]')
  expect(sent).toContain('"env":{"A":3.0}')
})

test('a step that logs to MLflow cannot ask for the cache', () => {
  expect(JSON.stringify(parse({ mlflow: 'a' }, { cache: true }))).toContain(
    'cache cannot be used here, because logging to MLflow',
  )
})
