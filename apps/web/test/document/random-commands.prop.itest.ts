import fc from 'fast-check'
import { expect, test } from 'vitest'
import { parse } from '../../../../packages/dag/test/document/documents.ts'
import { readDocument } from '../../src/document/document.ts'
import { changeText } from '../../src/document/text-document.ts'
import { applyEdits, reverseEdits, type TextEdit } from '../../src/document/text-edits.ts'
import { opened } from './documents.ts'
import { commandOf, data, keepingKinds, type RandomCommand, run, style, styles } from './random-documents.ts'

const written = fc
  .tuple(data, style)
  .map(([document, name]) => ({ name, text: styles[name]?.(document) ?? '' }))

/** The text after commands, each written by itself. */
function changed(
  text: string,
  commands: readonly RandomCommand[],
): { text: string; edits: readonly TextEdit[] } {
  let current = opened(text)
  let document = readDocument(current.data)
  const edits: TextEdit[] = []
  for (const command of commands) {
    document = run(document, command)
    const change = changeText(current, document.data)
    expect(change.isRewritten).toBe(false)
    expect(change.document.data).toEqual(document.data)
    edits.push(...change.edits)
    current = change.document
  }
  return { text: current.text, edits }
}

test('after any commands the text says what the document shows, and the way back is exact', () => {
  fc.assert(
    fc.property(written, fc.array(commandOf(), { maxLength: 8 }), ({ text, name }, commands) => {
      const after = changed(text, commands)
      expect(applyEdits(after.text, reverseEdits(after.edits))).toBe(text)
      if (name.startsWith('json')) expect(JSON.parse(after.text)).toEqual(opened(after.text).data)
    }),
    { numRuns: 300 },
  )
})

test('several commands at once are written as well as one by one', () => {
  fc.assert(
    fc.property(written, fc.array(commandOf(), { minLength: 2, maxLength: 8 }), ({ text }, commands) => {
      const before = opened(text)
      const wanted = commands.reduce(run, readDocument(before.data)).data
      const change = changeText(before, wanted)
      expect(change.isRewritten).toBe(false)
      expect(change.document.data).toEqual(wanted)
      expect(applyEdits(change.document.text, reverseEdits(change.edits))).toBe(text)
    }),
    { numRuns: 300 },
  )
})

const commented = fc
  .tuple(
    data,
    fc.constantFrom('block', 'flowInside', 'wideIndent', 'dashesAtKey', 'windows'),
    fc.infiniteStream(fc.nat(3)),
  )
  .map(([document, name, choices]) => {
    const lines = (styles[name]?.(document) ?? '').split('\n')
    const isIn = lines.some((line) => /[|>][-+\d]*\r?$/.test(line)) ? 0 : 1
    return lines
      .map((line, at) => {
        const choice = (choices.next().value ?? 0) * isIn
        const [, indent = '', rest = '', end = ''] = /^( *)(.*?)(\r?)$/.exec(line) ?? []
        if (choice === 1 && rest !== '') return `${indent}${rest} # beside ${at}${end}`
        return choice === 2 && rest !== '' ? `${indent}# above ${at}${end}\n${line}` : line
      })
      .join('\n')
  })

test('comments survive what takes nothing out', () => {
  const commands = commandOf(keepingKinds).filter(
    ({ kind, b }) => !['name', 'schedule'].includes(kind) || b % 4 !== 0,
  )
  const commentsIn = (text: string): readonly string[] => text.match(/# (?:beside|above) \d+/g) ?? []
  fc.assert(
    fc.property(commented, fc.array(commands, { maxLength: 6 }), (text, chosen) => {
      expect(commentsIn(changed(text, chosen).text)).toEqual(commentsIn(text))
    }),
    { numRuns: 300 },
  )
})

/** What the server says of documents that no canvas should make. Parameters, types of ports and circles are the user's. */
const usersOwn = new Set([
  'unknown_parameter',
  'input_unwired',
  'port_occupied',
  'port_out_of_range',
  'port_type_mismatch',
  'cycle',
  'unreachable_operator',
  'no_operators',
])

test('no command makes a document that the server calls malformed', () => {
  fc.assert(
    fc.property(written, fc.array(commandOf(), { maxLength: 8 }), ({ text }, commands) => {
      const result = parse(changed(text, commands).text)
      const problems = result.ok ? result.warnings : result.problems
      expect(problems.filter(({ code }) => !usersOwn.has(code))).toEqual([])
    }),
    { numRuns: 300 },
  )
})
