import { expect, test } from 'vitest'
import { parsed, refusal } from './documents.ts'

const documentOf = (details: string) => `dag: { operator_details: { a: { ${details} } } }`
const paramsOf = (details: string) => parsed(documentOf(details)).plan.operators[0]?.params

test.each(['command:', 'algo_name: command, params:'])('the arguments of "%s" keep their spelling', (key) => {
  const spelled = ['2.0', '3.20', '0042', '+49', '0x1F', '0o644', '12e3', '.5', '-0']
  expect(paramsOf(`${key} { connection: c, args: [${spelled.join()}, 8, 0.5] }`)).toMatchObject({
    args: [...spelled, 8, 0.5],
  })
})

test('a query and headers keep their spelling, and the same anchor stays a number in a JSON body', () => {
  const call =
    'connection: c, method: POST, body: &b { v: 2.50 }, query: { <<: *b, area: [030] }, headers: *b, http_timeout: 1.50'
  expect(paramsOf(`http: { ${call} }`)).toMatchObject({
    body: { v: 2.5 },
    query: { v: '2.50', area: ['030'] },
    headers: { v: '2.50' },
    http_timeout: 1.5,
  })
})

test('the fields of a form keep their spelling', () => {
  const headers = '{ Content-Type: application/x-www-form-urlencoded }'
  expect(
    paramsOf(`http: { connection: c, method: POST, headers: ${headers}, body: { area: 030 } }`),
  ).toMatchObject({ body: { area: '030' } })
})

test('a long integer among the arguments needs quotes', () => {
  expect(refusal(documentOf('command: { connection: c, args: [9007199254740993] }'))).toContain(
    'write it in quotes',
  )
})
