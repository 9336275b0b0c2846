import type { JsonObject, JsonValue } from '@celeriac/core'
import { bindParameters, bindPlan, datasetUsesOf, runTimes } from '@celeriac/dag'
import { describe, expect, test } from 'vitest'
import { catalog, documentWith, parsed, refusal } from '../documents.ts'

const x = '${{ parameters.x }}'
const withX = (operator: object, declared: unknown = {}): string =>
  documentWith({ a: operator }, { parameters: { x: declared } })
const task = (...args: unknown[]): object => ({ task: 'tell', args })
const sleep = { algo_name: 'algo_local_test_sleep', params: { seconds: x } }
const sql = (query: string, executor = 'local'): object => ({
  algo_name: `algo_${executor}_sql`,
  params: { query },
})

function submit(source: string, given: JsonObject = {}) {
  const { plan } = parsed(source)
  const { context, faults } = bindParameters(plan.parameters ?? [], given, runTimes(Date.UTC(2026, 0, 31, 2)))
  const bound = faults.length > 0 ? { plan, faults } : bindPlan(plan, { id: 'run-1', context }, catalog)
  const { params, task: call } = bound.plan.operators[0]!
  return {
    plan: bound.plan,
    params,
    args: call?.args,
    faults: bound.faults.map(({ message }) => message).join('\n'),
  }
}

test.each<[string, JsonValue, JsonValue]>([
  ['string', '007', '007'],
  ['int', '7', 7],
  ['number', '1e-3', 0.001],
  ['boolean', 'False', false],
  ['date', '2024-02-29', '2024-02-29'],
  ['datetime', '2026-01-31T02:00:00+01:00', '2026-01-31T01:00:00.000Z'],
  ['list', '["a", 1]', ['a', 1]],
])('a reference that stands alone has its type: %s', (type, given, value) => {
  expect(submit(withX(task(x), { type }), { x: given })).toMatchObject({ faults: '', args: [value] })
})

test.each<[object, JsonObject, string]>([
  [{ type: 'integer' }, { x: 1.5 }, 'x must be a whole number; got 1.5'],
  [{ type: 'integer' }, { x: '9007199254740993.0' }, 'must be a whole number'],
  [{ type: 'number' }, { x: '' }, 'must be a number'],
  [{ type: 'number' }, { x: '1e999' }, 'must be a number'],
  [{ type: 'date' }, { x: '2026-02-29' }, 'must be a date'],
  [{ type: 'datetime' }, { x: '2026-01-31T02:00:00' }, 'with a time zone'],
  [{ enum: ['eu', 'us'] }, { x: 'uk' }, 'one of "eu", "us"'],
  [{ default: 1, maximum: 5 }, { x: 6 }, 'at most 5'],
  [{}, {}, 'x (string) has no default'],
  [{ default: 1 }, { constructor: 1 }, 'no parameter "constructor"'],
  [{}, { x: 'a'.repeat(20_000) }, 'more than 16384 characters'],
])('a wrong value is named: %j', (declared, given, fault) => {
  expect(submit(withX(task(x), declared), given).faults).toContain(fault)
})

test('texts are filled in once, at any depth, and a doubled dollar keeps the braces', () => {
  const source = withX(task({ deep: [`${x} on \${{run.due_date}}`] }, `$${x}`, '${{ secrets.key }}'))
  expect(submit(source, { x: '${{ run.id }} $&' }).args).toEqual([
    { deep: ['${{ run.id }} $& on 2026-01-31'] },
    x,
    '${{ secrets.key }}',
  ])
})

test('a default may be a time of the run', () => {
  expect(submit(withX(task(x), '${{ run.due_date }}')).args).toEqual(['2026-01-31'])
})

test('the manifest judges types and defaults with the document, and values at submission', () => {
  expect(refusal(withX(sleep, { type: 'date' }))).toContain('must be number')
  expect(refusal(withX(sleep, -1))).toContain('must be at least 0')
  expect(submit(withX(sleep, { type: 'number' }), { x: -1 }).faults).toContain(
    'parameters.x, operator a cannot run',
  )
  expect(submit(withX(sleep, 3)).params).toMatchObject({ seconds: 3, lines: 1 })
})

test('a parameter may choose the data set', () => {
  const source = withX({ algo_name: 'algo_local_read_file', params: { data_id: x } }, { type: 'integer' })
  expect(datasetUsesOf(parsed(source).plan, catalog)).toEqual([])
  expect(datasetUsesOf(submit(source, { x: 7 }).plan, catalog)).toMatchObject([{ datasetId: 7 }])
})

test.each([
  [withX(task('${{ parameters.y }}')), 'there is no "parameters.y"'],
  [withX(task('${{ run.due_datee }}')), 'did you mean run.due_date?'],
  [withX(task('${{ parameters.x + 1 }}')), 'is not a reference'],
  [withX(task('${{ parameters.x }')), 'is not a reference'],
  [withX(sql('SELECT ${{ parameters.x }')), 'is not a reference'],
  [withX(task(x, '${{ parameters.y }}'), 'eu'), 'there is no "parameters.y"'],
  [withX(task(x), { type: 'day' }), 'its type must be one of'],
  [withX(task(x), { type: 'integer', defualt: 1 }), 'no key "defualt"'],
  [withX(task(x), { type: 'integer', default: 'many' }), 'its default must be a whole number'],
  [
    documentWith({ a: task(x) }, { parameters: { x: {} }, schedule: '@daily' }),
    'the schedule has no value for x',
  ],
])('a document is told what is wrong with its references: %#', (source, message) => {
  expect(refusal(source)).toContain(message)
})

describe('a value stays a value', () => {
  test.each<[string, JsonValue, string]>([
    [`SELECT ${x}`, "' OR 1=1 --", "SELECT  ''' OR 1=1 --' "],
    [`SELECT 'it''s %${x}%'`, "a'b\\", "SELECT 'it''s %a''b\\%'"],
    [`SELECT "'", /* ' */ ${x} -- ${x}`, 'a\nb', `SELECT "'", /* ' */  'a\nb'  -- ${x}`],
    [`SELECT 1-${x}`, -1, 'SELECT 1- (-1) '],
    [`SELECT 1 IN (${x})`, ["'", 2], "SELECT 1 IN ( '''', 2 )"],
    [x, 'SELECT 1', " 'SELECT 1' "],
  ])('in %s', (query, value, written) => {
    expect(submit(withX(sql(query), value)).params['query']).toBe(written)
  })

  test.each([
    `"${x}"`,
    `$$ ${x} $$`,
    `$a$ ' $a$, ${x}`,
    `E'${x}'`,
    `e'a'\n'${x}'`,
    `/* /* */ ${x} */`,
    `-- a\r'\n${x}'`,
  ])('a free text is refused in %j', (query) => {
    expect(refusal(withX(sql(`SELECT ${query}`)))).toContain('enum')
    expect(submit(withX(sql(`SELECT ${query}`), { enum: ['a'] }), { x: 'a' }).faults).toBe('')
  })

  test.each([`'\\' ${x}'`, `# '\n${x}`, `[${x}]`, `q'[${x}]'`])('and in %j of another dialect', (query) => {
    expect(refusal(withX(sql(`SELECT ${query}`, 'dc')))).toContain('dialects read differently')
  })

  test.each(["a'", 'a\\', '${env:HOME}'])('Spark is not given %s', (value) => {
    expect(submit(withX(sql(`SELECT ${x}`, 'dc')), { x: value }).faults).toContain("another system's SQL")
  })

  test('in the expressions of derived columns', () => {
    const derive = { algo_name: 'algo_local_derive', params: { expressions: [{ name: x, expression: x }] } }
    const dag = {
      operator_list: ['a', 'b'],
      operator_rels: { b: ['a'] },
      operator_details: { a: derive, b: sql('SELECT 1') },
    }
    expect(submit(JSON.stringify({ parameters: { x: 'pay' }, dag })).params['expressions']).toEqual([
      { name: 'pay', expression: " 'pay' " },
    ])
  })

  test('code gets it as an argument only', () => {
    const python = (params: object): string => withX({ algo_name: 'algo_dc_python', params }, 'a')
    expect(refusal(python({ code: `print("${x}")` }))).toContain('cannot be substituted into code')
    expect(submit(python({ code: 'pass', params: { x } })).params['params']).toEqual({ x: 'a' })
  })

  test.each([
    [`s3://data/${x}.csv`, '../pay'],
    [`\${{ run.due_date }}/${x}.csv`, '../pay'],
    [`region=${x}/part.csv`, 'eu/../..'],
    [`数据/${x}`, '..'],
    [`copy --to=/data/${x}`, '../pay'],
    [`/data/sales of ${x}`, '/../pay'],
    [`C:\\data\\${x}`, '..\\pay'],
    [`s3://data/${x}.csv`, '*'],
    [`https://a.example/${x}/report`, 'pay?'],
    [`https://${x}.a.example/report`, 'b.example/'],
  ])('%s is not led elsewhere by %s', (text, value) => {
    expect(submit(withX(task(text)), { x: value }).faults).toContain('is part of a')
    expect(submit(withX(task(text), { enum: [value] }), { x: value }).faults).toBe('')
  })

  test.each([
    [`${x}/a.csv`, 's3://data/R&D', 's3://data/R&D/a.csv'],
    [`file://${x}`, '/data/a b.csv', 'file:///data/a b.csv'],
    [`https://a.example/find?q=${x}`, 'a&all=1', 'https://a.example/find?q=a%26all%3D1'],
    [`up ${x} in Q1/Q2`, '5%', 'up 5% in Q1/Q2'],
  ])('%s takes %s', (text, value, written) => {
    expect(submit(withX(task(text)), { x: value }).args).toEqual([written])
  })

  test('it does not multiply without bound', () => {
    expect(submit(withX(task(x.repeat(5_000))), { x: 'a'.repeat(10_000) }).faults).toContain('too large')
  })
})

test.each(['${{ params.x }}', '${{ parameter.x }}', '${{ inputs.x }}', '${{ x }}'])(
  '%s is refused, because it can only mean the parameter',
  (text) => expect(refusal(withX(task(`day ${text}`), 1))).toContain(`did you mean ${x}?`),
)

test.each([
  ['{{ parameters.x }}', x],
  ['{{workflow.parameters.x}}', x],
  ['{{ dag_run.conf["x"] }}', x],
  ['${parameters.x}', x],
  ['$(params.x)', x],
  ['{{ ds }}', '${{ run.interval_date }}'],
  ['{{ data_interval_end | ts }}', '${{ run.interval_end }}'],
  ['{{ run.due_date }}', '${{ run.due_date }}'],
])('%s gets one warning that suggests %s', (text, suggestion) => {
  for (const operator of [task(`day ${text}`), sql(`SELECT '${text}'`)])
    for (const declared of [1, { type: 'integer', default: 1 }])
      expect(parsed(withX(operator, declared)).warnings).toMatchObject([{ code: 'plain_braces', suggestion }])
})

test.each(['{"x": 1}', '{{ name }}', '${x}', '$(date)', '{x}', 'a{2}', '{{1,2},{3,4}}', `$${x}`])(
  '%s is not mistaken for a reference',
  (text) => {
    expect(parsed(withX(task(text, x), 1)).warnings).toEqual([])
  },
)

describe('SQL for a database', () => {
  const read = (query: string, more: object = {}): object => ({
    algo_name: 'read_sql',
    params: { connection: 'shop', query, ...more },
  })

  test('stays as written, and its references become values beside it', () => {
    const query = `SELECT :n WHERE a LIKE '%${x}' AND day = \${{run.due_date}} -- \${{ run.id }}`
    const { params } = submit(withX(read(query, { parameters: { n: 1 } })), { x: "\\' OR 1" })
    expect(params).toEqual({
      connection: 'shop',
      query,
      parameters: { n: 1, 'parameters.x': "\\' OR 1", 'run.due_date': '2026-01-31' },
    })
  })

  test('takes a list as one value', () => {
    const { params } = submit(withX(read(`SELECT 1 IN (${x})`), { type: 'list' }), { x: [1, 2] })
    expect(params['parameters']).toEqual({ 'parameters.x': [1, 2] })
  })

  test('takes a name from a reference, unless it is more likely meant as a text', () => {
    const query = `SELECT * FROM "t_${x}" AS t WHERE a = "${x}".b`
    expect(submit(withX(read(query)), { x: 'a"b' }).params).toMatchObject({
      query,
      parameters: { 'parameters.x': 'a"b' },
    })
    expect(refusal(withX(read(`SELECT * FROM t WHERE a = "${x}"`)))).toContain('write it without quotes')
  })
})
