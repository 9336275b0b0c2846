import { fillTemplates, findUnencodedMarks, type JsonValue } from '@celeriac/core'
import { expect, it } from 'vitest'
import { documentWith, parsed } from './documents.ts'
import { compile, faults } from './workflow-documents.ts'

const json = 'application/json; charset=utf-8'
const form = 'application/x-www-form-urlencoded'

const call = (type: string | null, body: string, items: JsonValue[] = ['a']) => ({
  a: {
    http: {
      connection: 'crm',
      method: 'POST',
      headers: type === null ? {} : { 'content-TYPE': type },
      body: body.replaceAll('@', () => '${{ item }}'),
    },
    for_each: items,
  },
})

function send(type: string | null, body: string, value: JsonValue): JsonValue | undefined {
  const { params, templates } = compile(call(type, body, [value]))['a']!
  return fillTemplates({ params }, templates!, () => value).params['body']
}

it.each([json, 'application/vnd.api+json', 'application/x-ndjson', null, '${{ run.id }}'])(
  'keeps a value within its JSON string for the content type %s',
  (type) => {
    const name = 'Ann", "admin": "1\\\n#?'
    const body = String.raw`{"url":"https://x/?q=@","say":"\"@\"","@":1}`
    expect(JSON.parse(send(type, body, name) as string)).toEqual({
      url: `https://x/?q=${encodeURIComponent(name)}`,
      say: `"${name}"`,
      [name]: 1,
    })
  },
)

it.each<[string, JsonValue, JsonValue]>([
  ['{"v": @}', '1, "admin": true', '1, "admin": true'],
  ['{"v": @}', '{"already": "JSON"}', { already: 'JSON' }],
  ['{"v": @}', { a: [null] }, { a: [null] }],
  ['{"v": "@"}', { a: 1 }, '{"a":1}'],
  ['{"v": [@]}', '1, 2', [1, 2]],
  ['{"v": [@]}', '1], "admin": [1', ['1], "admin": [1']],
])('makes one JSON value of %s with %j', (body, value, expected) => {
  expect(JSON.parse(send(json, body, value) as string)).toEqual({ v: expected })
})

it('keeps a value within its form field, and leaves whole fields to the author', () => {
  const body = send(form, 'back=https://x/?a&team=@&@=1', 'R&D + 5%') as string
  expect([...new URLSearchParams(body)].slice(1)).toEqual([
    ['team', 'R&D + 5%'],
    ['R&D + 5%', '1'],
  ])
  expect(send(form, 'a=1&@', 'b=2&c=3')).toBe('a=1&b=2&c=3')
})

it.each([
  [null, 'a=1&b=@', 'R&D + 5%', '&+%'],
  [null, 'a=1+1&b=@', '2027-01-04T06:00', ''],
  [null, '<a b="1">@</a>', `O'Hare <3`, '<'],
  [null, '<a b="@"/>', '1" c="2', '"'],
  [null, '<![CDATA[@]]>', ']]>', '>'],
  ['${{ run.id }}', 'b=@', '&', '&'],
  [form, 'a=1&@', 'b=2&c=3', ''],
  [null, '{"a": "@"}', '&', ''],
  [null, '@\n', 'a=1&b=2', ''],
])('tells the worker which marks are unencoded for the type %s in %j with %j', (type, body, value, marks) => {
  const operator = compile(call(type, body, [value]))['a']!
  const filled = fillTemplates({ params: operator.params }, operator.templates!, () => value)
  expect(findUnencodedMarks({ ...operator, ...filled, algoName: 'algo_local_http' })).toBe(marks)
})

it('keeps a value within its XML text, attribute or CDATA section', () => {
  expect(send('text/xml', '<a b="@">@</a><![CDATA[@]]>', '"]]>&#')).toBe(
    '<a b="&quot;]]&gt;&amp;#">&quot;]]&gt;&amp;#</a><![CDATA["]]]]><![CDATA[>&#]]>',
  )
  expect(faults(call('application/soap+xml', '<a>@</a>', ['\u0001']))).toContain('XML')
})

it.each([
  [json, '@'],
  ['text/plain', '{"a": "@"}'],
  [null, '[alert] @'],
])('changes nothing for the content type %s in %s', (type, body) => {
  expect(send(type, body, '"&')).toBe(body.replace('@', '"&'))
})

it('warns of a content type that it cannot encode for', () => {
  const { warnings } = parsed(documentWith(call('text/csv', 'name\n@')))
  expect(warnings).toMatchObject([
    { code: 'unencoded_reference', message: expect.stringContaining('text/csv') },
  ])
})
