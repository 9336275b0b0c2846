import { expect, expectTypeOf, test } from 'vitest'
import { chain, chord, group, signature, type Signature } from '../../src/canvas/signature.ts'
import { plainSetup } from '../worker/plain/plain-setup.ts'

const number = signature<readonly [], number>('same', [1])
const text = signature<readonly [], string>('same', ['a'])
const listOf = <List>(): Signature<readonly [List], List> => signature('same')

test('the type of a group says what comes: groups within it are dissolved', async () => {
  const nested = group(group(number, text), number)
  expectTypeOf(nested).toExtend<Signature<never, [number, string, number]>>()
  expectTypeOf(group(nested.set({ queue: 'celery' }), text)).toExtend<
    Signature<never, [number, string, number, string]>
  >()
  const many = Array.from({ length: 3 }, () => number)
  expectTypeOf(group(...many)).toExtend<Signature<never, number[]>>()
  expectTypeOf(group(text, ...many)).toExtend<Signature<never, [string, ...number[]]>>()
  const joined = chord(nested, listOf<[number, string, number]>())
  expectTypeOf(joined).toExtend<Signature<never, [number, string, number]>>()
  const [listed, last, only] = [
    chord([group(number, text), number], listOf<[number, string, number]>()),
    chord([chain(number, group(number, text).immutable()), text], listOf<[[number, string], string]>()),
    chain(number, group(text).immutable()),
  ]
  expectTypeOf(only).toExtend<Signature<readonly [], string>>()

  const { task, send, startWorker, metaOf } = await plainSetup()
  task('same', ([value]) => value)
  await startWorker()
  for (const [call, result] of [
    [joined, [1, 'a', 1]],
    [listed, [1, 'a', 1]],
    [last, [[1, 'a'], 'a']],
    [only, 'a'],
  ] as const) {
    const id = await send(call)
    await expect.poll(() => metaOf(id)).toMatchObject({ status: 'SUCCESS', result })
  }
})
