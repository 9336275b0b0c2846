import { assembleRun, newOperatorTask, planFormatOf, resolvedOperator } from '@celeriac/core'
import type { JsonObject, JsonValue, OperatorTask, PlanOperator, RunHead } from '@celeriac/core'
import {
  bindParameters,
  bindPlan,
  checkFilledParams,
  columnsAfter,
  renameInCondition,
  renameInReferences,
  runTimes,
} from '@celeriac/dag'
import { describe, expect, it } from 'vitest'
import { catalog, documentWith, parsed } from '../documents.ts'
import { compile, faults } from '../workflow-documents.ts'

const task = { task: 'reports.tell' }
const value = '${{ operators.up.v }}'
const times = runTimes(Date.parse('2026-01-04T23:07:00Z'), undefined, () => '2026-01-05')
const sql = (query: string) => ({ algo_name: 'sql', params: { query } })
const readFile = (params: object) => ({ algo_name: 'read_file', params })
const command = (args: unknown) => ({ command: { connection: 'dbt', args } })

/** The last operator of the plan as it is sent, after `up` has returned `{ v }`. */
function dispatched(details: object, v: JsonValue = null, top: object = {}): PlanOperator {
  const { plan } = parsed(documentWith({ up: task, it: details }, top))
  const head = { id: 'r', context: bindParameters(plan.parameters ?? [], {}, times).context } as RunHead
  const result = {
    outputs: {},
    metrics: {},
    compat: [],
    returned: { value: { v, other: 1 }, isCutOff: false },
  }
  const tasks = plan.operators.map(({ ordinal }) => newOperatorTask(ordinal))
  tasks[0] = { ...tasks[0], state: 'succeeded', result } as OperatorTask
  const operator = resolvedOperator(assembleRun(head, plan, tasks), plan.operators.length - 1)
  checkFilledParams(operator, catalog)
  return operator
}

function submit(details: object, parameters: object, given: JsonObject): string {
  const { plan } = parsed(documentWith({ up: task, it: details }, { parameters }))
  const { context } = bindParameters(plan.parameters ?? [], given, times)
  return bindPlan(plan, { id: 'r', context }, catalog)
    .faults.map(({ message }) => message)
    .join('\n')
}

describe('a value from upstream', () => {
  it.each(['my-op', 'a.b', '评估', 'two words'])('is found under the id %s, and sets the order', (id) => {
    const { it: reader } = compile({
      a: task,
      [id]: task,
      it: sql(`SELECT \${{ operators.${id}.f1.macro }}, \${{ operators.a.x }}`),
    })
    expect(reader?.upstream).toEqual([0, 1])
    expect(reader?.templates?.[0]?.parts[1]).toMatchObject({ from: 1, key: 'f1.macro', place: 'sql_value' })
  })

  it.each<[string, JsonValue, string]>([
    [`SELECT ${value}`, "O'Hare", "SELECT  'O''Hare' "],
    [`SELECT ${value}`, null, 'SELECT  null '],
    [`SELECT 1 IN (${value})`, [1, 'a'], "SELECT 1 IN ( 1, 'a' )"],
    [`SELECT '%${value}'`, "'--", "SELECT '%''--'"],
  ])('stays a value in %s', (query, v, expected) => {
    expect(dispatched(sql(query), v).params['query']).toBe(expected)
  })

  it('keeps its type when it stands alone, and is not searched for references', () => {
    const v = { a: [null, '${{ run.id }}'] }
    expect(dispatched({ ...task, args: [value] }, v).task?.args).toEqual([v])
  })

  it('is bound in SQL for a database, and leaves the upstream result as it is', () => {
    const v = { n: 1 }
    const query = 'SELECT :n, ${{ operators.up.other }}'
    const { params } = dispatched({ wait: { sql: query, connection: 'shop', parameters: value } }, v)
    expect(params).toMatchObject({ query, parameters: { n: 1, 'operators.up.other': 1 } })
    expect(v).toEqual({ n: 1 })
  })

  it.each<[object, JsonValue, string]>([
    [sql(`SELECT ${value}`), { a: "'" }, 'cannot be or hold a mapping or a nested list'],
    [sql(`SELECT ${value}`), [['a']], 'cannot be or hold a mapping or a nested list'],
    [sql(`SELECT '${value}'`), ['a'], 'must be a string, a number or a boolean'],
    [sql(`SELECT ${value}`), 'a\0', 'cannot contain a NUL'],
    [readFile({ path: `/data/${value}.csv` }), '../x', 'is part of a path'],
    [readFile({ path: `/data/${value}.csv` }), null, 'is part of a path'],
    [readFile({ path: `/data/${value}.csv` }), ['a'], 'is part of a path'],
    [{ ...task, args: [`https://${value}/x`] }, 'a@b', "is part of a URL's host"],
    [{ ...task, args: [`https://a/x?q=${value}`] }, {}, "is part of a URL's query"],
    [command([value]), '--full', 'begins an argument'],
    [command(value), ['a', '-b'], 'begins an argument'],
    [command([`${value}-x`]), '', 'begins an argument'],
    [
      readFile({ path: '/a.csv', limit: value }),
      'ten',
      'with this value of operators.up.v, params.limit does not fit: must be integer',
    ],
    [command([value]), { a: 1 }, 'with this value of operators.up.v, '],
  ])('fails its operator if it does not fit: case %#', (details, v, expected) => {
    const failure = { code: 'TASK_INVALID_PARAMS', message: expect.stringContaining(expected) }
    expect(() => dispatched(details, v)).toThrow(expect.objectContaining(failure))
  })

  it('may follow an option, and fill a param of any type', () => {
    expect(dispatched(command([`--n=${value}`]), -1).params['args']).toEqual(['--n=-1'])
    expect(dispatched(readFile({ path: '/a.csv', limit: value }), 10).params['limit']).toBe(10)
  })

  it.each<[object, string]>([
    [
      { ...task, args: ['${{ operators.upp.v }}'] },
      'it.args[0]: there is no operator "upp"; did you mean up?',
    ],
    [{ ...task, args: ['${{ operators.up }}'] }, 'names no value'],
    [{ ...task, args: ['${{ operators.it.v }}'] }, 'is a value of this operator itself'],
    [{ ...task, args: ['${{ item }}'] }, 'item is known only in an operator with for_each'],
    [{ ...task, args: ['${{ operators.ask.who }}'] }, '"ask" has no value "who"; it has by, comment'],
    [{ ...task, args: ['${{ operators.child.auc }}'] }, 'name one of its operators as output'],
    [{ ...task, args: ['${{ operators.child.0.run_id }}'] }, 'the values of one item cannot be read'],
    [{ ...task, args: [value], trigger_rule: 'one_failed' }, 'the values of "up" may not exist yet'],
    [{ ...task, for_each: value, trigger_rule: 'always' }, 'the values of "up" may not exist yet'],
    [readFile({ dataset: value }), 'a data set is fixed when the run is created'],
    [{ algo_name: 'load_model', params: { model: `m@${value}` } }, 'a model is fixed'],
    [{ http: { connection: value } }, 'it.http.connection: operators.up.v is known only while'],
    [{ algo_name: 'derive', params: { expressions: value } }, 'would bring code or SQL with it'],
    [{ algo_name: 'derive', params: { expressions: [value] } }, 'would bring code or SQL with it'],
    [sql(`SELECT "${value}"`), 'would be a name here'],
    [sql(`SELECT $$a$$, ${value}`), 'follows SQL that dialects read differently'],
    [readFile({ path: value, limit: 'ten' }), 'it.params.limit'],
  ])('is refused where it cannot work: case %#', (details, expected) => {
    const others = { up: task, ask: { wait: 'approval' }, child: { run: 'x', for_each: [1] } }
    expect(faults({ ...others, it: details })).toContain(expected)
  })

  it('cannot close a cycle', () => {
    expect(faults({ up: { ...task, depends_on: 'it' }, it: { ...task, args: [value] } })).toContain(
      'up → it → up',
    )
  })

  it('makes the columns after it uncertain', () => {
    const isExactWith = (name: string): boolean => {
      const steps = [{ algoName: 'algo_local_derive', params: { expressions: [{ name, expression: '1' }] } }]
      return columnsAfter({ datasetId: 1, steps, hasTransform: false }, []).isExact
    }
    expect(['a', value].map(isExactWith)).toEqual([true, false])
  })

  it.each(["up.v = 'a'", "operators.up.v = 'a'", "${{ operators.up.v == 'a' }}"])(
    'is read by the condition %s',
    (when) => {
      expect(dispatched({ wait: '1s', when }, 'a').params['values']).toEqual({
        'up.v': { type: 'json', value: 'a' },
      })
    },
  )

  it('follows its operator to a new id', () => {
    const [ids, renamed] = [new Set(['up', 'up.x']), (id: string) => (id === 'up' ? 'top' : id)]
    expect(renameInReferences(`${value} $${value} \${{ operators.up.x.v }}`, ids, renamed)).toBe(
      `\${{ operators.top.v }} $${value} \${{ operators.up.x.v }}`,
    )
    expect(renameInCondition(`operators.up.v IN (${value})`, ids, renamed)).toBe(
      'top.v IN (${{ operators.top.v }})',
    )
  })
})

describe('a submission', () => {
  const parameters = { p: { type: 'string' }, n: { type: 'integer' } }

  it('does not judge what is known only later', () => {
    const details = readFile({
      path: '/${{ parameters.p }}/${{ item }}',
      header: value,
      limit: '${{ parameters.n }}',
    })
    expect(submit({ ...details, for_each: value }, parameters, { p: 'a', n: 1 })).toBe('')
  })

  it.each<[object, JsonObject, string]>([
    [readFile({ path: value, limit: '${{ parameters.n }}' }), { n: 0 }, 'with this value of parameters.n,'],
    [readFile({ path: `/\${{ parameters.p }}/${value}` }), { p: '..' }, 'p is part of a path'],
    [{ ...task, for_each: ['/a/${{ parameters.p }}'] }, { p: '..' }, 'p is part of a path'],
    [{ wait: { until: '${{ parameters.p }}' } }, { p: 'soon' }, 'until must be a date and time'],
    [command(['${{ parameters.p }}']), { p: '--full' }, 'begins an argument'],
  ])('still judges its parameters: case %#', (details, given, expected) => {
    expect(submit(details, parameters, given)).toContain(expected)
  })

  it('lets an enum list options of a command', () => {
    expect(submit(command(['${{ parameters.p }}']), { p: { enum: ['--full'] } }, { p: '--full' })).toBe('')
  })
})

describe('a part of a date', () => {
  const argsOf = (names: string, top = {}) =>
    dispatched({ ...task, args: names.split(' ').map((name) => `\${{ ${name} }}`) }, null, top).task?.args

  it("is padded text: a date's in its own zone, and a time's in UTC", () => {
    expect(argsOf('run.due_date.year run.due_date.month run.due_date.day run.due_date.compact')).toEqual([
      '2026',
      '01',
      '05',
      '20260105',
    ])
    expect(argsOf('run.due_at.day run.due_at.hour run.due_at.minute run.due_at.compact')).toEqual([
      '04',
      '23',
      '07',
      '20260104',
    ])
    const parameters = { at: { type: 'datetime', default: '2026-03-01T00:30:00+02:00' } }
    expect(argsOf('parameters.at.compact parameters.at.hour', { parameters })).toEqual(['20260228', '22'])
  })

  it('may be part of a name in SQL', () => {
    expect(dispatched(sql('SELECT 1 AS "d_${{ run.due_date.compact }}"')).params['query']).toBe(
      'SELECT 1 AS "d_20260105"',
    )
  })

  it('makes its parameter required, and needs the new format', () => {
    const { plan } = parsed(
      documentWith(
        { a: { ...task, args: ['${{ parameters.day.year }}'] } },
        { parameters: { day: { type: 'date' } } },
      ),
    )
    expect([plan.parameters?.[0]?.isRequired, planFormatOf(plan)]).toEqual([true, 2])
  })

  it.each([
    ['run.due_date.hour', 'run.due_date has no part "hour"; a date has year, month, day, compact'],
    ['run.id.year', 'only dates and datetimes have parts'],
  ])('is refused for %s', (name, expected) => {
    expect(faults({ a: { ...task, args: [`\${{ ${name} }}`] } }, { parameters: {} })).toContain(expected)
  })
})

it("warns of Argo's spelling of an item and of a value", () => {
  const args = ['{{item.id}}', '{{tasks.up.outputs.parameters.v}}']
  const { warnings } = parsed(documentWith({ up: task, a: { ...task, args, for_each: [1] } }))
  expect(warnings.map(({ suggestion }) => suggestion)).toEqual(['${{ item.id }}', value])
})
