/** `signature-types.itest.ts` compiles this file. */
import { Celeriac, chain } from '@celeriac/queue'
import * as v from 'valibot'
import { z } from 'zod'
import { z as z3 } from 'zod3'

type Same<Left, Right> =
  (<T>() => T extends Left ? 1 : 2) extends <T>() => T extends Right ? 1 : 2 ? true : false
declare function is<Expected>(): <Actual>(
  value: Actual,
  ...same: Same<Actual, Expected> extends true ? [] : [never]
) => void
declare class User {
  name: string
  greet(): string
}
interface Row {
  id: string
  at: Date
}
declare function make<Value>(): Value
const app = new Celeriac({ broker: 'memory://' })
const resultOf = async <Value>() => (await app.task('t', z.tuple([]), make<Value>).delay()).get()

is<{ name: string }>()(await resultOf<User>())
is<number | bigint>()(await resultOf<bigint>())
is<Uint8Array<ArrayBuffer>>()(await resultOf<Buffer>())
is<Row>()(await resultOf<Row>())
is<string | null>()(await resultOf<string | undefined>())
is<boolean>()(await resultOf<boolean>())
is<{ name: string }>()(await (await app.apply(app.task('t', z.tuple([]), make<User>).si())).get())

const mail = app.task('mail', z.object({ to: z.string() }), ({ to }) => to)
// @ts-expect-error The payload is required.
await mail.applyAsync({ countdown: 5 })
// @ts-expect-error The payload is required.
await mail.applyAsync()
// @ts-expect-error The payload is checked.
await mail.applyAsync({ kwargs: { to: 1 } })
await mail.applyAsync({ kwargs: { to: 'a' }, countdown: 5 })
await mail.applyAsync({ args: ['a'] })
await mail.applyAsync({ args: make<string[]>() })
// @ts-expect-error An object takes its fields by position, and not itself.
await mail.applyAsync({ args: [{ to: 'a' }] })
// @ts-expect-error No field is a number.
await mail.applyAsync({ args: [1] })
const mixed = app.task('mixed', v.object({ id: v.number(), to: v.string() }), () => 1)
await mixed.applyAsync({ args: [1], kwargs: { to: 'a' } })
// @ts-expect-error A field is missing.
await mixed.applyAsync({ args: [], kwargs: { to: 'a' } })
await app.task('old-mixed', z3.object({ id: z3.number() }), () => 1).applyAsync({ args: [1] })
await app.task('optional', z.object({ to: z.string().optional() }), () => 1).applyAsync({ countdown: 5 })
await app.task('none', z.tuple([]), () => 1).applyAsync({ countdown: 5 })

const old = app.task('old', z3.object({ n: z3.string().transform(Number) }), ({ n }) => n)
is<number>()(await (await old.delay({ n: '1' })).get())
// @ts-expect-error The caller gives the input of a transform.
await old.delay({ n: 1 })
const pair = app.task('pair', v.tuple([v.number(), v.string()]), ([n, text]) => text.repeat(n))
await pair.delay(2, 'a')
await app.apply(chain(old.si({ n: '2' }), pair.s('a')))
// @ts-expect-error The payload is required.
await pair.applyAsync({ countdown: 5 })
await app.task('pair3', z3.tuple([z3.number(), z3.string()]), ([n]) => n).delay(2, 'a')
await app.task('list', v.array(v.number()), (list) => list.length).delay([1, 2])
const either = app.task('either', z.union([z.object({ a: z.number() }), z.string()]), (given) => given)
await either.delay('a')
// @ts-expect-error It is neither.
await either.delay(1)
await either.applyAsync({ args: [{ a: 1 }] })
// @ts-expect-error It is neither.
await either.applyAsync({ args: [{ a: 'a' }] })
