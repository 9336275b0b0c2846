import { expect, test } from 'vitest'
import { parse } from './documents.ts'

/** Every number and boolean here is quoted in turn. */
const document = `name: quoted
cache: true
max_active_runs: 2
priority: 3
timeout: 600
schedule: { every: 3600, catchup: false }
parameters:
  rows: { type: integer, default: 5, minimum: 1, maximum: 9 }
  dry: { type: boolean, default: false }
dag:
  operator_rels:
    read: [{ target: split, source_index: 0, target_index: 0 }, { target: step, order: true }]
  operator_details:
    read:
      algo_name: algo_local_read_file
      params: { dataset: 1, header: true }
      retries: 2
      retry_delay: 10
      timeout: 60
      cache: false
      materialize: true
      allow_failure: true
      priority: -1
      resources: { cpu: 0.5, gpu: 1 }
      coordinate: { x: 10, y: 20 }
    split:
      algo_name: algo_local_split_data
      params: { ext1: 0.8, seed: 7 }
      retries: { max: 2, backoff: 5, backoff_max: 50, jitter: false }
    step:
      task: tasks.add
      args: ['\${{ item }}', '\${{ parameters.rows }}', '\${{ parameters.dry }}']
      for_each: [a, b]
      max_active: 2
    gate:
      depends_on: [split]
      wait: { approval: true }
`

function listMessages(text) {
  const result = parse(text)
  return (result.ok ? result.warnings : result.problems).map(({ message }) => message)
}

test('the document has no problem as it is', () => {
  expect(listMessages(document)).toEqual([])
})

test.each(['"', "'"])(
  'a number or boolean in %s is accepted, or the advice is to remove the quotes',
  (quote) => {
    const messages = [...document.matchAll(/(?<=: )(?:-?[\d.]+|true|false)/g)].flatMap(
      ({ 0: value, index }) =>
        listMessages(
          `${document.slice(0, index)}${quote}${value}${quote}${document.slice(index + value.length)}`,
        ),
    )
    expect(messages.filter((message) => !message.endsWith('; remove the quotes'))).toEqual([])
    expect(messages).toContain('retries must be a number, got string "2"; remove the quotes')
  },
)

test('a value that is also wrong without its quotes gets no such advice', () => {
  const messages = listMessages(document.replace('runs: 2', 'runs: "true"').replace('max: 2', 'max: "2"'))
  expect(messages.map((message) => message.includes('quotes'))).toEqual([false, true])
})
