import { dumpDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { findings, parse, parsed } from '../document/documents.ts'

const named = (name: string, id = 'only'): string =>
  JSON.stringify({
    name,
    dag: {
      operator_list: [id],
      operator_rels: {},
      operator_details: { [id]: { algo_name: 'algo_local_pass_through' } },
    },
  })

test.each(['constructor', 'toString', 'hasOwnProperty', 'valueOf'])('%s is a name as any other', (name) => {
  const { document, plan, name: read } = parsed(named(name, name))
  expect([read, plan.operators[0]?.id]).toEqual([name, name])
  expect(parsed(dumpDagDocument(document)).document).toEqual(document)
})

test('Persian, Hebrew and emoji keep their joiners', () => {
  for (const name of ['می\u200cخواهم', 'א\u200fב', '👩\u200d🔬'])
    expect(parsed(named(name, name)).name).toBe(name)
})

test.each([
  ['\uFEFFnightly', 'U+FEFF'],
  ['abc\u202Efdp', 'U+202E'],
  ['a\u2066b', 'U+2066'],
  ['a\u2028b', 'U+2028'],
])('%j is refused by the character that cannot be seen', (name, character) => {
  for (const source of [named(name), named('x', name)])
    expect(parse(source)).toMatchObject({
      ok: false,
      problems: [{ message: expect.stringContaining(character) }],
    })
})

test('__proto__ is refused by name wherever it would be a key', () => {
  const source = named('x', 'only').replaceAll('only', '__proto__')
  expect(findings(source)).toContainEqual(expect.stringMatching(/^invalid_key .*__proto__/))
})
