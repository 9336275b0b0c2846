import { expect, test } from 'vitest'
import { addOperator, keepRunReferences, setName } from '../../src/document/commands/index.ts'
import { DocumentSession } from '../../src/document/session.ts'
import { isSameDocumentWork } from '../../src/preview/same-work.ts'
import { documentOf, inProcess } from './documents.ts'

const edition = 'edition: 2027\n'
const calling = (top: string, argument: string) =>
  documentOf(`${top}dag: { operator_details: { a: { task: t, args: ['${argument}'] } } }`)

test('a new DAG is written around its edition as it would be without one', async () => {
  async function build(text: string) {
    const session = new DocumentSession(inProcess())
    await session.open(text)
    session.run('add', (now) => addOperator(now, { what: { algorithm: 'read_file' }, at: { x: 0, y: 0 } }))
    await session.settled()
    session.run('name', (now) => setName(now, 'first'))
    return (await session.settled()).text
  }
  expect(await build(edition)).toBe((await build('')).replace('dag:', `${edition}dag:`))
})

test.each([
  ['', {}],
  [edition, undefined],
])('below %j, a reference to the run gives the parameters %j', (top, parameters) => {
  const { data } = keepRunReferences(calling(top, 'x'), calling(top, '${{ run.due_date }}'))
  expect(data.parameters).toEqual(parameters)
})

test.each([edition, 'frames: pandas\n'])('adding %j outdates the preview', (top) => {
  expect(isSameDocumentWork(calling(top, 'x'), calling(top, 'x'))).toBe(true)
  expect(isSameDocumentWork(calling('', 'x'), calling(top, 'x'))).toBe(false)
})
