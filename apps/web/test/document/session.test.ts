import type { JsonObject, JsonValue } from '@celeriac/core'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  moveOperators,
  removeOperators,
  renameOperator,
  setParam,
} from '../../src/document/commands/index.ts'
import { deferredCalls } from '../../src/document/deferred-calls.ts'
import { isObject } from '../../src/document/json.ts'
import { DocumentSession } from '../../src/document/session.ts'
import type { TextCalls } from '../../src/document/text-service.ts'
import { canonical, documentOf, inProcess } from './documents.ts'
import { commandOf, data, type RandomCommand, run, style, styles } from './random-documents.ts'

async function opened(text = canonical): Promise<DocumentSession> {
  let now = 0
  const session = new DocumentSession(inProcess(), () => (now += 100))
  await session.open(text)
  return session
}

const gbdt = 'algo_local_model_gbdt_111_1517801573063'
const lineOf = (word: string): number => canonical.slice(0, canonical.indexOf(word)).split('\n').length
const text = async (session: DocumentSession): Promise<string> => (await session.settled()).text

test('a command shows at once, and the text follows', async () => {
  const session = await opened()
  session.run('param', (document) => setParam(document, { id: gbdt, name: 'max_depth', value: 7 }))
  expect(session.getState().document.operators.get(gbdt)?.params['max_depth']).toBe(7)
  expect(session.getState().isBehind).toBe(true)
  expect(await text(session)).toBe(canonical.replace('max_depth: 5', 'max_depth: 7'))
  expect(session.getState().isBehind).toBe(false)
})

test('a saved version is read at its first change, and written alike in whatever order its keys came', async () => {
  const reversed = JSON.parse(JSON.stringify(documentOf(canonical).data), (_key, value: JsonValue) =>
    isObject(value) ? Object.fromEntries(Object.entries(value).toReversed()) : value,
  ) as JsonObject
  const calls = inProcess()
  let readings = 0
  const open: TextCalls['open'] = (given) => {
    readings += 1
    return calls.open(given)
  }
  const deferred = new DocumentSession(deferredCalls({ ...calls, open }, reversed))
  await deferred.open(canonical)
  expect([readings, await text(deferred)]).toEqual([0, canonical])
  const read = await opened()
  for (const session of [deferred, read]) {
    session.run('param', (document) => setParam(document, { id: gbdt, name: 'tol', value: 0.5 }))
    expect(session.getState().document.operators.get(gbdt)?.params['tol']).toBe(0.5)
    for (const from of session.getState().document.operators.keys())
      session.run('rename', (document) => renameOperator(document, { from, to: `${from}_b` }))
    session.run('remove', (document) => removeOperators(document, [...document.operators.keys()].slice(-1)))
  }
  expect(await text(deferred)).toBe(await text(read))
  expect(readings).toBe(1)
})

test('what is undone comes back to the byte, comments too, even before the text was written', async () => {
  const commented = canonical.replace('  cn_name: GBDT', '  cn_name: GBDT # the good one')
  const session = await opened(commented)
  session.run('remove', (document) => removeOperators(document, [gbdt]))
  session.undo()
  expect(session.getState().document.operators.has(gbdt)).toBe(true)
  expect(await text(session)).toBe(commented)
  session.redo()
  expect(await text(session)).not.toContain('the good one')
  session.undo()
  expect(await text(session)).toBe(commented)
})

test('a burst is one step', async () => {
  const session = await opened()
  for (let time = 0; time < 5; time += 1) {
    session.run('move', (document) => moveOperators(document, { ids: [gbdt], by: { x: 10, y: 0 } }), 'arrows')
    if (time === 2) await session.settled()
  }
  await session.settled()
  expect(session.getState().history.done).toHaveLength(1)
  session.undo()
  expect(await text(session)).toBe(canonical)
})

test('typing changes the document; while the text is no YAML the document stays and takes no commands', async () => {
  const session = await opened()
  session.type(canonical.replace('max_depth: 5', 'max_depth: 6'))
  expect((await session.settled()).document.operators.get(gbdt)?.params['max_depth']).toBe(6)
  session.type(canonical.replace('max_depth: 5', 'max_depth: a: 5'))
  const broken = await session.settled()
  expect(broken.fault).toMatchObject({ code: 'yaml_syntax', line: lineOf('max_depth') })
  expect(broken.document.operators.size).toBe(6)
  expect(session.run('remove', (document) => removeOperators(document, [gbdt]))).toBe(false)
  session.undo()
  const mended = await session.settled()
  expect(mended.fault).toBeNull()
  expect(mended.text).toContain('max_depth: 6')
  session.undo()
  expect(await text(session)).toBe(canonical)
})

test('a command given while typed text is read comes after it', async () => {
  const session = await opened()
  session.type(canonical.replace('max_depth: 5', 'max_depth: 6'))
  session.run('param', (document) => setParam(document, { id: gbdt, name: 'n_estimators', value: 11 }))
  const both = canonical
    .replace('max_depth: 5', 'max_depth: 6')
    .replace('n_estimators: 10', 'n_estimators: 11')
  expect(await text(session)).toBe(both)
  session.undo()
  session.undo()
  expect(await text(session)).toBe(canonical)
})

test('what is typed while a command is written joins it', async () => {
  const session = await opened()
  session.run('remove', (document) => removeOperators(document, [gbdt]))
  expect(session.type(canonical.replace('data_id: 40', 'data_id: 41'))).toBe(true)
  const { text: both, document } = await session.settled()
  expect(both).toContain('data_id: 41')
  expect(document.operators.has(gbdt)).toBe(false)
  session.undo()
  session.undo()
  expect(await text(session)).toBe(canonical)
})

test('a draft brings back text, history and what was typed and is no YAML yet', async () => {
  const session = await opened()
  session.run('param', (document) => setParam(document, { id: gbdt, name: 'max_depth', value: 7 }))
  session.run('remove', (document) => removeOperators(document, [gbdt]))
  session.undo()
  await session.settled()
  const changed = session.getState().text
  session.type(`${changed}x: [`)
  const draft = JSON.parse(JSON.stringify(await session.draft())) as Awaited<
    ReturnType<DocumentSession['draft']>
  >

  const later = await opened('')
  await later.restore(draft)
  expect((await later.settled()).text).toBe(`${changed}x: [`)
  expect(later.getState().fault).not.toBeNull()
  later.undo()
  later.redo()
  expect((await later.settled()).document.operators.has(gbdt)).toBe(false)
  later.undo()
  later.undo()
  expect(await text(later)).toBe(canonical)
})

type Action = RandomCommand | 'undo' | 'redo' | 'wait' | 'type' | 'break' | 'draft'
const action: fc.Arbitrary<Action> = fc.oneof(
  { weight: 6, arbitrary: commandOf() },
  fc.constantFrom<Action>('undo', 'redo', 'wait', 'type', 'break', 'draft'),
)

test('whatever is done in whatever order, the text says what the document shows, and undoing all gives the first text', async () => {
  await fc.assert(
    fc.asyncProperty(data, style, fc.array(action, { maxLength: 12 }), async (source, name, actions) => {
      const first = styles[name]?.(source) ?? ''
      let session = await opened(first)
      for (const next of actions) {
        if (next === 'undo') session.undo()
        else if (next === 'redo') session.redo()
        else if (next === 'wait') await session.settled()
        else if (next === 'type') session.type(`${session.getState().text.trimEnd()}\n# typed\n`)
        else if (next === 'break') session.type(`${session.getState().text}\n]`)
        else if (next === 'draft') {
          const draft = structuredClone(await session.draft())
          session = await opened('')
          await session.restore(draft)
        } else session.run(next.kind, (document) => run(document, next), next.kind === 'move' ? 'move' : null)
      }
      const state = await session.settled()
      expect(state.failure).toBeNull()
      if (state.fault === null) expect(documentOf(state.text).data).toEqual(state.document.data)
      else session.undo()
      await session.settled()
      for (const _ of session.getState().history.done) session.undo()
      expect((await session.settled()).text).toBe(first)
    }),
    { numRuns: 200 },
  )
})
