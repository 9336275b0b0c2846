import { expect, test } from 'vitest'
import { durationText, elapsedText } from '../../src/output/duration.ts'
import { legibleIo } from '../../src/output/legible.ts'
import { metricsTable } from '../../src/output/metrics-table.ts'
import { problemCount, problemLines } from '../../src/output/problem-lines.ts'
import { renderTable } from '../../src/output/table.ts'
import { fit, pad, widthOf } from '../../src/output/text-width.ts'
import { failureLines, operatorTable } from '../../src/output/run-table.ts'
import { anOperator, aRun, recordedIo } from '../cli-harness.ts'

test('a Chinese character takes two cells', () => {
  expect(widthOf('逻辑回归')).toBe(8)
  expect(fit('逻辑回归二分类', 7)).toBe('逻辑回…')
  expect(pad('读', 4)).toBe('读  ')
})

test('text that is cut never holds control characters', () => {
  expect(fit('a\u001b[31mb\nc', 20)).toBe('a [31mb c')
})

test.each([
  [0, '0.00 s'],
  [9_994, '9.99 s'],
  [59_900, '59.9 s'],
  [65_000, '1 min 05 s'],
  [3_600_000, '1 h 00 min'],
  [-5, '0.00 s'],
])('%d ms read %s', (ms, text) => {
  expect(durationText(ms)).toBe(text)
})

test('what has not started has no duration', () => {
  expect(elapsedText(null, null, 0)).toBe('')
})

test('a table gives way in its shrinkable columns only', () => {
  const io = recordedIo({ columns: 24 })
  const table = renderTable(
    [
      { title: 'id', value: (row: string[]) => row[0]! },
      { title: 'name', value: (row: string[]) => row[1]!, shrinksTo: 4 },
    ],
    [
      ['0123456789', 'a name that is much too long'],
      ['1', '短'],
    ],
    io,
  )
  expect(table.split('\n')).toEqual(['id          name', '0123456789  a name that…', '1           短'])
})

test('a table without rows is nothing', () => {
  expect(renderTable([{ title: 'id', value: String }], [], recordedIo())).toBe('')
})

test('evaluations stand side by side, well-known metrics first', () => {
  const run = aRun({
    operators: [
      anOperator({ id: 'read', metrics: { rows: 10 } }),
      anOperator({ id: 'eval_a', metrics: { f1: 0.5, auc: 1, ks: 0.25, tp: 7 } }),
      anOperator({ id: 'eval_b', metrics: { auc: 0.123456 } }),
    ],
  })
  expect(metricsTable(run, recordedIo()).split('\n')).toEqual([
    'operator     auc      ks      f1',
    'eval_a    1.0000  0.2500  0.5000',
    'eval_b    0.1235',
  ])
})

test('a Python operator shows its own metrics beside well-known ones', () => {
  const own = anOperator({ id: 'fit', algo_name: 'algo_local_python', metrics: { r2_score: 0.5, mae: 2 } })
  expect(metricsTable(aRun({ operators: [own] }), recordedIo())).toMatch(/mae +r2_score/)
})

test("a regression's evaluation is not crowded out by other operators' counts", () => {
  const counts = anOperator({ id: 'read', metrics: { rows: 10 } })
  const run = aRun({ operators: [counts, anOperator({ id: 'eval', metrics: { r2: 0.5, rmse: 2 } })] })
  expect(metricsTable(run, recordedIo()).split('\n')).toEqual([
    'operator    rmse      r2',
    'eval      2.0000  0.5000',
  ])
})

test('other metrics are shown when there is no evaluation', () => {
  const run = aRun({ operators: [anOperator({ id: 'kmeans', metrics: { inertia: 78.94, clusters: 3 } })] })
  expect(metricsTable(run, recordedIo()).split('\n')[0]).toBe('operator  clusters  inertia')
})

test('problems are printed as compilers do', () => {
  const problems = [
    {
      code: 'unknown_algorithm',
      severity: 'error' as const,
      message: 'there is no such algorithm',
      line: 3,
      column: 7,
      path: 'dag.x',
      suggestion: 'algo_local_kmeans',
    },
    {
      code: 'unknown_key',
      severity: 'warning' as const,
      message: 'odd',
      line: null,
      column: null,
      path: '',
      suggestion: null,
    },
  ]
  expect(problemLines(problems, 'dag.yaml', recordedIo())).toEqual([
    'dag.yaml:3:7: error unknown_algorithm: there is no such algorithm',
    '    at dag.x; did you mean algo_local_kmeans?',
    'dag.yaml: warning unknown_key: odd',
  ])
  expect(problemCount(problems)).toBe('1 error, 1 warning')
  expect(problemCount([])).toBe('no problems')
})

test('evaluations are turned on their side where the terminal is narrow', () => {
  const metrics = { auc: 0.99, ks: 0.9, ap: 0.98, accuracy: 0.97, precision: 1, recall: 0.95, f1: 0.97 }
  const run = aRun({
    operators: [
      anOperator({ id: 'evaluate_logistic_regression', metrics }),
      anOperator({ id: 'evaluate_gbdt', metrics: { ...metrics, auc: 0.5 } }),
    ],
  })
  const lines = metricsTable(run, recordedIo({ columns: 80 })).split('\n')
  expect(lines[0]).toBe('metric     evaluate_logistic_regression  evaluate_gbdt')
  expect(lines[1]).toBe('auc                              0.9900         0.5000')
  for (const columns of [20, 40, 60])
    for (const line of metricsTable(run, recordedIo({ columns })).split('\n'))
      expect(widthOf(line)).toBeLessThanOrEqual(Math.max(columns, 26))
})

test.each([1, 2, 7])('the evaluation of %i operators is whole within 80 columns, also in a pipe', (count) => {
  const names = ['auc', 'ks', 'ap', 'accuracy', 'precision', 'recall', 'f1', 'log_loss', 'brier']
  const metrics = Object.fromEntries(names.map((name) => [name, 0.5]))
  const operators = Array.from({ length: count }, (_, at) =>
    anOperator({ id: `evaluate_model_${at}`, metrics }),
  )
  const table = metricsTable(aRun({ operators }), recordedIo({ columns: 120 }))
  expect(Math.max(...table.split('\n').map((line) => widthOf(line)))).toBeLessThanOrEqual(80)
  expect(table.match(/0\.5000/g)).toHaveLength(count * names.length)
  for (const { id } of operators) expect(table).toContain(id)
})

test('a plain task stands in the table by its name, with what it returned', () => {
  const succeeded = { executor: 'celery', algo_name: '', state: 'succeeded' } as const
  const run = aRun({
    operators: [
      anOperator({
        id: 'sum',
        task: 'tasks.add',
        ...succeeded,
        returned: { value: { sum: 3 }, is_cut_off: false },
      }),
      anOperator({
        id: 'list',
        task: 'tasks.list',
        ...succeeded,
        returned: { value: '[1,2', is_cut_off: true },
      }),
      anOperator({
        id: 'none',
        task: 'tasks.none',
        ...succeeded,
        returned: { value: null, is_cut_off: false },
      }),
    ],
  })
  const lines = operatorTable(run, 0, recordedIo({ columns: 120 })).split('\n')
  expect(lines[1]).toMatch(/sum +tasks\.add +succeeded .*\{"sum":3\}$/)
  expect(lines[2]).toMatch(/list +tasks\.list .*\[1,2…$/)
  expect(lines[3]?.trimEnd()).not.toContain('null')
})

test('a run with a Spark stage has a column for it', () => {
  const table = (stage: { stage?: string }): string =>
    operatorTable(
      aRun({ operators: [anOperator({ id: 'train', ...stage })] }),
      0,
      recordedIo({ columns: 120 }),
    )
  expect(table({ stage: 'read' })).toMatch(/ stage .*\n.*train .* read /)
  expect(table({})).not.toContain('stage')
})

test('a name that turns the text around it is shown by its number, in tables and messages', async () => {
  const name = '\uFEFFsales\u202Efdp\n2'
  const table = renderTable([{ title: 'name', value: (text: string) => text }], [name], recordedIo())
  expect(table).toBe('name\n\\ufeffsales\\u202efdp\\n2')
  const io = recordedIo()
  const legible = legibleIo({ ...io, paint: (_style, text) => `\u001B[31m${text}\u001B[39m` })
  legible.out(`added ${name}`)
  legible.err(`${legible.paint('red', 'no $& \u001B[8m')} \u001B[31m \u001B]0;title\u0007`)
  expect(widthOf(legible.paint('red', 'no'))).toBe(2)
  expect(io.outLines).toEqual(['added \\ufeffsales\\u202efdp\n2'])
  expect(io.errLines).toEqual(['\u001B[31mno $& \\u001b[8m\u001B[39m \\u001b[31m \\u001b]0;title\\u0007'])
})

test('JSON on such an output is the same to its reader', () => {
  const value = { 'a\u202Eb': ['\uFEFF', '\u0000\n\t', '👩‍🔬 می‌خواهم'] }
  const io = recordedIo()
  legibleIo(io).out(JSON.stringify(value, null, 2))
  expect(JSON.parse(io.outLines.join(''))).toEqual(value)
  expect(io.outLines.join('')).toContain('👩‍🔬 می‌خواهم')
})

test('a problem of a data set is told with its column and what to do', () => {
  const problem = {
    code: 'dataset_malformed',
    severity: 'error' as const,
    message: 'the row has 1 cell, the header has 2',
    line: 3,
    column: null,
    path: 'Amount\n(USD)',
    suggestion: 'nothing stands under it',
  }
  expect(problemLines([problem], 'a.csv', recordedIo())).toEqual([
    'a.csv:3: error dataset_malformed: the row has 1 cell, the header has 2',
    '    at Amount\\n(USD); nothing stands under it',
  ])
})

test('the warnings of operators are printed below a run, one line each', () => {
  const warnings = [{ code: 'leakage', message: 'seen\nbefore' }]
  const run = aRun({ operators: [anOperator({ id: 'evaluate', state: 'succeeded', warnings })] })
  expect(failureLines(run, recordedIo())).toEqual(['warning evaluate: leakage: seen before'])
})

test.each([
  ['TASK_INVALID_INPUT', 'celeriac/runner/main.py', 1],
  ['TASK_INVALID_INPUT', 'clean.py', 2],
  ['TASK_FAILED', 'celeriac/runner/main.py', 2],
])('%s with a traceback through %s takes %i lines', (code, file, lines) => {
  const error = { code, message: 'there is no column "age"', traceback: `File "${file}", line 3` }
  expect(failureLines({ operators: [{ id: 'a', state: 'failed', error }] }, recordedIo())).toHaveLength(lines)
})
