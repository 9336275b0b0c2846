import { expect, test } from 'vitest'
import { encodeOutcome, encodeTaskMessage } from '../../src/index.ts'
import { runner } from './written-messages.ts'

const task = {
  id: 'a1',
  task: 'add',
  args: [],
  rootId: 'r1',
  parentId: null,
  replyTo: 'q',
  retries: 0,
  timelimit: [null, null],
  eta: null,
  expires: null,
  origin: 'test',
}

test('each task shows its own keyword names, whatever was encoded before it', () => {
  const reprs = [{ a: 1, b: 2 }, { a: 3, b: 4 }, { b: 1, a: 2 }, { b: 1 }, {}].map(
    (kwargs) => encodeTaskMessage({ ...task, kwargs }, 'q').headers.kwargsrepr,
  )
  expect(reprs).toEqual(["{'a': …, 'b': …}", "{'a': …, 'b': …}", "{'b': …, 'a': …}", "{'b': …}", '{}'])
})

test('results of any size keep their bodies while later ones are encoded', () => {
  const reasons = Array.from({ length: 300 }, (_, index) => `${index} ${'读😀'.repeat(index * 2)}`)
  const messages = reasons.map((reason) => encodeOutcome('a1', 'q', runner, { status: 'revoked', reason }))
  const read = messages.map(({ body }) => JSON.parse(new TextDecoder().decode(body)).result.exc_message[0])
  expect(read).toEqual(reasons)
})
