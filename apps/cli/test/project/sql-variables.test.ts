/** The SDK fills SQL files too, and is tested with the same cases. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { fillTarget } from '../../src/project/fill-variables.ts'

const cases = JSON.parse(
  readFileSync(new URL('../../../../test/data/sql-variables.json', import.meta.url), 'utf8'),
)
const variables = new Map(Object.entries(cases.variables).map(([name, value]) => [name, { value }]))
const write = (sql) => JSON.stringify({ dag: { operator_details: { q: { params: { sql } } } } })
const fill = (sql) =>
  fillTarget({ text: write(sql), problems: [], relocate: (found) => found }, { variables })

test.each(cases.filled)('%j becomes %j', (written, filled) => {
  expect(fill(written)).toMatchObject({ text: write(filled), problems: [] })
})

test.each(cases.refused)('%j is refused', (written, fault) => {
  expect(fill(written).problems[0].message).toContain(fault)
})
