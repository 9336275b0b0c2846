import { fillTemplates, planFormatOf } from '@celeriac/core'
import { describe, expect, it } from 'vitest'
import { documentWith, findings, parse, parsed } from './documents.ts'
import { compile, faults } from './workflow-documents.ts'

const task = { task: 'reports.tell' }
const read = { algo_name: 'read_file', params: { path: '/data/a.csv' } }

describe('a document with every kind of operator', () => {
  const { plan, warnings } = parsed(`
timeout: 2h
dag:
  operator_details:
    list: { task: shops.list }
    evaluate: { task: models.evaluate }
    pause: { wait: 10m }
    morning: { wait: { until: '\${{ run.due_date }} 06:00', timezone: Europe/Berlin, for: 5m } }
    arrived: { wait: { file: '/inbox/\${{ run.due_date.year }}/\${{ run.due_date.month }}.csv', min_bytes: 1 }, timeout: 6h }
    loaded: { wait: { sql: 'SELECT count(*) > 0 FROM t WHERE day = \${{ run.due_date }}', connection: shop, every: 5m }, timeout: 2h, on_timeout: skip, retries: 0 }
    sign_off: { wait: { approval: { role: admin, notify: risk-team, message: 'AUC/F1 is \${{ operators.evaluate.auc }}' } }, timeout: 3d }
    per_shop: { run: { dag: train-shop, parameters: { shop: '\${{ item }}' }, output: evaluate }, for_each: '\${{ operators.list.shops }}' }
    dbt: { command: { connection: dbt, args: [run, --select, '\${{ run.id }}'] } }
    ping: { http: { connection: crm, method: POST, path: /refresh, body: { day: '\${{ run.due_date }}' } } }
    release: { task: cluster.stop, trigger_rule: finally, depends_on: [dbt] }
    extra: { algo_name: describe, allow_failure: true }
  operator_rels:
    pause: [morning]
    arrived: [{ target: dbt }]
    per_shop: [extra]
`)
  const byId = Object.fromEntries(plan.operators.map((operator) => [operator.id, operator]))

  it('has a timeout, a context and the new format', () => {
    expect(warnings).toEqual([])
    expect(plan).toMatchObject({ timeoutMs: 7_200_000, parameters: [] })
    expect(planFormatOf(plan)).toBe(2)
  })

  it('leaves times, approvals and runs to the engine', () => {
    const engine = { algoName: '', executor: 'engine' }
    expect(byId['pause']).toMatchObject({ ...engine, wait: { kind: 'time', delayMs: 600_000 } })
    expect(byId['morning']).toMatchObject({
      ...engine,
      upstream: [2],
      inputs: [],
      wait: { delayMs: 300_000, timeZone: 'Europe/Berlin' },
    })
    expect(byId['sign_off']).toMatchObject({
      ...engine,
      upstream: [1],
      wait: { kind: 'approval', role: 'admin', notify: ['risk-team'] },
      templates: [
        { path: ['params', 'message'], parts: ['AUC/F1 is ', { from: 1, key: 'auc', place: 'text' }] },
      ],
    })
    expect(byId['per_shop']).toMatchObject({
      ...engine,
      upstream: [0],
      wait: { kind: 'run', dag: 'train-shop', output: 'evaluate' },
      templates: [{ path: ['params', 'parameters', 'shop'] }],
      forEach: { maxActive: 100, tablePorts: [0], templates: [{ path: ['list'] }] },
    })
    expect(byId['extra']).toMatchObject({ allowFailure: true, inputs: [{ port: 0, from: 7, fromPort: 0 }] })
  })

  it('compiles polls, commands and calls to algorithms', () => {
    expect(byId['arrived']).toMatchObject({
      algoName: 'algo_local_wait_file',
      executor: 'local',
      params: { min_bytes: 1 },
      wait: { kind: 'poll', everyMs: 60_000 },
      retry: { max: 3 },
    })
    expect(byId['loaded']).toMatchObject({
      algoName: 'algo_local_wait_sql',
      connectionParams: ['connection'],
      templates: [{ path: ['params', 'parameters', 'run.due_date'] }],
      wait: { everyMs: 300_000 },
      onTimeout: 'skip',
      retry: { max: 0 },
    })
    expect(byId['dbt']).toMatchObject({ algoName: 'algo_local_command', upstream: [4], inputs: [] })
    expect(byId['ping']).toMatchObject({ algoName: 'algo_local_http', params: { method: 'POST' } })
    expect(byId['release']).toMatchObject({ triggerRule: 'finally', upstream: [8] })
  })
})

describe('a wait', () => {
  const until = { wait: { until: '2026-01-31 06:00' } }

  it.each([
    [{}, undefined],
    [{ timezone: 'Asia/Tokyo' }, 'Asia/Tokyo'],
    [{ timezone: 'Asia/Tokyo', schedule: { every: '1h' } }, 'Asia/Tokyo'],
    [{ timezone: 'Asia/Tokyo', schedule: { cron: '0 2 * * *', timezone: 'Europe/Paris' } }, 'Europe/Paris'],
  ])('reads its time in the zone of the document %j', (top, timeZone) => {
    expect(compile({ a: until }, top)['a']?.wait).toEqual({ kind: 'time', delayMs: 0, timeZone })
  })

  it.each(['approval', { approval: null }, { approval: {} }, { approval: true }])(
    'asks an editor when it is %j',
    (wait) => {
      expect(compile({ a: { wait } })['a']?.wait).toEqual({ kind: 'approval', role: 'editor', notify: [] })
    },
  )

  it('warns of a target that the installation lacks', () => {
    const source = documentWith({ a: { wait: { approval: { notify: ['finance'] } } } })
    expect(parsed(source, { notifyTargets: ['risk'] }).warnings).toMatchObject([
      { code: 'unusable_notification' },
    ])
  })

  it('is never cached by the setting of the DAG', () => {
    const operators = compile(
      { a: { wait: '1s' }, b: { run: 'other' }, c: { wait: { file: '/a' } }, read },
      { cache: true },
    )
    expect(Object.values(operators).map(({ cache }) => cache)).toEqual([
      undefined,
      undefined,
      undefined,
      true,
    ])
  })
})

it('a run may name the pool of its children', () => {
  expect(compile({ a: { run: 'other', pool: 'gpu' } })['a']?.pool).toBe('gpu')
})

describe('for_each', () => {
  it('has no limit, and appends only tables that are read', () => {
    expect(compile({ a: { ...read, for_each: [1, 2] } })['a']?.forEach).toEqual({
      list: [1, 2],
      maxActive: null,
      tablePorts: [],
    })
  })

  it('passes on no model', () => {
    const source = `
dag:
  operator_details:
    read: { algo_name: read_file, params: { path: /a.csv } }
    train: { algo_name: algo_local_model_knn, params: { label_columns: y }, for_each: [1] }
    predict: { algo_name: algo_local_model_predict }
  operator_rels: { read: [train, predict], train: [predict] }`
    const result = parse(source)
    expect(result.ok || result.problems.map(({ message }) => message).join()).toContain(
      'only the tables and files of its items can be passed on',
    )
  })
})

describe('finally', () => {
  const last = { ...task, trigger_rule: 'finally' }

  it('follows all operators that are not finally or behind one', () => {
    const operators = compile({
      a: task,
      b: { ...task, depends_on: 'a' },
      x: last,
      y: last,
      z: { ...task, depends_on: 'x' },
    })
    expect(Object.values(operators).map(({ upstream }) => upstream)).toEqual([[], [0], [0, 1], [0, 1], [2]])
  })

  it('still follows them all when it reads a value of one', () => {
    const operators = compile({
      start: task,
      use: task,
      stop: { ...last, args: ['${{ operators.start.id }}'] },
    })
    expect(operators['stop']?.upstream).toEqual([0, 1])
  })

  it('hands its rule to its condition', () => {
    const operators = compile({ a: task, x: { ...last, when: 'true' } })
    expect(operators['x.when']).toMatchObject({ triggerRule: 'finally', upstream: [0] })
  })

  it('stays within the limit of edges', () => {
    expect(findings(documentWith({ a: task, b: task, x: last, y: last }), { limits: { edges: 3 } })).toEqual([
      expect.stringContaining('too_many_edges'),
    ])
  })
})

it('refuses a key such as command beside an algorithm', () => {
  const read = { algo_name: 'read_file', params: { dataset: 1 }, command: 'python read.py' }
  expect(faults({ a: read })).toContain('has algo_name or command, not both')
})

it.each([task, { command: { connection: 'tool' } }, { http: { connection: 'crm' } }, { run: 'other' }])(
  'gives a for_each on %j a table of its items',
  (kind) => {
    const each = { ...kind, for_each: [1, 2] }
    const details = { each, sum: { algo_name: 'describe' }, next: task }
    const { plan } = parsed(
      JSON.stringify({ dag: { operator_details: details, operator_rels: { each: ['sum', 'next'] } } }),
    )
    expect(plan.operators[0]?.forEach?.tablePorts).toEqual([0])
    expect(plan.operators.map(({ inputs }) => inputs)).toEqual([[], [{ port: 0, from: 0, fromPort: 0 }], []])
  },
)

it('keeps an item within its segment of an HTTP path', () => {
  const http = { connection: 'crm', path: 'shops/${{ item }}?name=${{ item }}' }
  const { params, templates } = compile({ a: { http, for_each: ['a/b 5%'] } })['a']!
  expect(fillTemplates({ params }, templates!, () => 'a/b 5%').params['path']).toBe(
    'shops/a%2Fb%205%25?name=a%2Fb%205%25',
  )
  expect(faults({ a: { http, for_each: [''] } })).toContain("is part of a URL's path, so it cannot be empty")
})

describe('a misuse', () => {
  it.each<[object, string]>([
    [{ ...read, wait: '1m', allow_failure: true }, 'a.wait: an operator has algo_name or wait, not both'],
    [{ wait: '1m', run: 'x' }, 'a.run: an operator has wait or run, not both'],
    [{ wait: 'soon' }, 'a.wait: wait must be a duration'],
    [{ wait: '${{ run.id }}' }, 'a.wait: wait must be a fixed duration'],
    [{ wait: {} }, 'a.wait: wait needs one of file, sql, http, approval, until, for'],
    [{ wait: { fiel: '/a' } }, 'a.wait.fiel: this wait has no key "fiel"; did you mean file?'],
    [{ wait: { file: '/a', for: '1h' } }, 'to limit the wait, set timeout on the operator'],
    [{ wait: { file: '/a', timeout: '1h' } }, 'write timeout on the operator itself'],
    [{ wait: { file: '/a', poke_interval: 5 } }, 'did you mean every?'],
    [{ wait: { file: '/a', soft_fail: true } }, 'write on_timeout: skip on the operator itself'],
    [{ wait: { file: '/a', every: '10ms' } }, 'a.wait.every: every must be from 1s'],
    [{ wait: { file: 7 } }, 'a.wait.file: wait: '],
    [{ wait: { sql: 'SELECT 1' } }, 'a.wait.connection: wait: '],
    [{ wait: { until: '06:00' } }, 'a.wait.until: until must be a date and time'],
    [{ wait: { until: '${{ run.due_at }} 06:00' } }, 'a.wait.until: until must be a date and time'],
    [{ wait: { until: '2026-01-31', timezone: 'Mars' } }, 'a.wait.timezone: timezone: not a time zone'],
    [{ wait: { approval: { role: 'viewer' } } }, 'role must be one of editor, admin'],
    [{ wait: { approval: { roles: 'admin' } } }, 'did you mean role?'],
    [{ wait: { approval: {}, role: 'admin' } }, 'a.wait.role: '],
    [{ wait: 'approval', for_each: [1] }, 'an approval takes no for_each'],
    [{ wait: 'approval', allow_failure: true }, 'what follows would run after a rejection'],
    [{ wait: '1m', executor: 'dc' }, 'a wait takes no executor'],
    [{ wait: '1m', resources: { cpu: 1 } }, 'a wait takes no resources'],
    [{ wait: { file: '/a' }, cache: true }, 'a wait takes no cache'],
    [{ wait: { file: '/a' }, on_timeout: 'skip' }, 'on_timeout needs a timeout'],
    [{ wait: '1m', on_timeout: 'ignore' }, 'on_timeout must be fail or skip'],
    [{ ...task, timeout: 5, on_timeout: 'skip' }, 'a task takes no on_timeout'],
    [{ run: {} }, 'a.run: run needs dag'],
    [{ run: { dag: '${{ run.id }}' } }, 'dag must be a fixed name'],
    [{ run: { dag: 'x', conf: {} } }, 'did you mean parameters?'],
    [{ run: { dag: 'x', parameters: { p: { q: 1 } } } }, 'a.run.parameters.p: p must be a string'],
    [{ run: 'x', max_active: 2 }, 'max_active needs a for_each'],
    [{ command: 'dbt run' }, 'a.command: command must be a mapping'],
    [{ command: { connection: 'dbt', args: 'run --full' } }, 'a.command.args: args must be a list'],
    [{ http: { connection: 'crm', metod: 'GET' } }, 'a.http.metod: '],
    [{ ...task, for_each: 'a, b' }, 'for_each must be a list'],
    [{ ...task, for_each: { a: '${{ run.id }}' } }, 'for_each must be a list'],
    [{ ...task, for_each: '${{ run.id }}' }, 'for_each needs a list, but run.id has the type string'],
    [{ ...task, for_each: ['${{ item }}'] }, 'a.for_each[0]: item is not known in the list'],
    [{ ...task, for_each: Array.from({ length: 20_001 }, () => 0) }, 'takes at most 20000 items'],
    [{ ...task, for_each: [1], max_active: 0 }, 'max_active must be at least 1'],
    [{ ...task, for_each: [1], when: 'item > 1' }, 'item is not known in when'],
    [
      { ...task, args: ['${{ item.id }}'], for_each: [{ id: 1 }, { di: 2 }] },
      'a.for_each[1]: item.id is missing in this item, which has di',
    ],
    [
      { ...task, args: ['/data/${{ item }}'], for_each: ['a', '..'] },
      'a.for_each[1]: item is part of a path',
    ],
  ])('is refused at its place: case %#', (details, expected) => {
    expect(faults({ a: details })).toContain(expected)
  })

  it('has a line, a column and a suggestion', () => {
    const result = parse(
      "dag:\n  operator_details:\n    a:\n      command: { connection: dbt, args: 'run -s ${{ run.id }}' }",
    )
    expect(result).toMatchObject({
      problems: [{ line: 4, column: expect.any(Number), suggestion: '["run","-s","${{ run.id }}"]' }],
    })
  })

  it('is an id that an item would get', () => {
    expect(faults({ train: { ...task, for_each: [1] }, 'train.3': task })).toContain('is the id of an item')
    expect(compile({ train: task, 'train.3': task })).toHaveProperty(['train.3'])
  })

  it.each([
    ['withItems', 'for_each'],
    ['withParam', 'for_each'],
    ['continueOn', 'allow_failure'],
    ['soft_fail', 'on_timeout'],
    ['poke_interval', 'wait'],
  ])('in the spelling %s gets the hint %s', (key, suggestion) => {
    expect(faults({ a: { ...task, [key]: 1 } })).toContain(`write ${suggestion}:`)
  })
})
