/** `signature-types.itest.ts` compiles this file. */
import { z } from 'zod'
import { Celeriac, group, TaskError, type DurableContext, type Signature } from '@celeriac/queue'

type Same<Left, Right> =
  (<T>() => T extends Left ? 1 : 2) extends <T>() => T extends Right ? 1 : 2 ? true : false
type Json = string | number | boolean | null | Json[] | { [key: string]: Json }
interface Row {
  id: string & { brand: 'id' }
  at: Date | null
  size?: bigint
  file: Buffer
  pair: readonly [number, string]
  tags: readonly string[]
  extra: Json
  parent?: Row
  meta: Record<string, unknown>
}
declare class User {
  name: string
  private secret: string
  greet(): string
}

declare const ctx: DurableContext
declare function make<Value>(): Promise<Value>
declare function is<Expected>(): <Actual>(
  value: Actual,
  ...same: Same<Actual, Expected> extends true ? [] : [never]
) => void

is<Row>()(await ctx.step('a', make<Row>))
is<Row[] | undefined>()(await ctx.step('a', make<Row[] | undefined>, { retries: 3, retryFor: [RangeError] }))
is<Json>()(await ctx.step('a', make<Json>))
is<unknown>()(await ctx.step('a', make<unknown>))
is<void>()(await ctx.step('a', make<void>))
is<string>()(await ctx.step('a', ({ key }) => key))
is<Row>()(await ctx.step<Row>('a', () => JSON.parse('')))
is<string>()(await ctx.step('a', () => new URL('a:b')))
is<{ name: string }>()(await ctx.step('a', async ({ key }) => (key ? new User() : make<User>())))
is<{ users: { name: string }[] } | null>()(await ctx.step('a', make<{ users: User[] } | null>))
is<unknown>()(await ctx.step('a', () => new Map<string, number>()))
is<{ ids: unknown }>()(await ctx.step('a', () => ({ ids: new Set<string>() })))
is<unknown>()(await ctx.step('a', () => new Response('')))
is<{ error: unknown }>()(await ctx.step('a', () => ({ error: new RangeError('no') })))
is<{ name: string; message: string }>()(await ctx.step('a', make<{ name: string; message: string }>))
export const copied: string = (
  await ctx.step('a', make<{ name: string; message: string; stack: string | undefined; cause: unknown }>)
).message
export const anything: number = (await ctx.step('a', () => JSON.parse(''))).whatever

/** A wrapper whose type is not known yet keeps it. */
export const wrap = async <Value>(work: () => Promise<Value>): Promise<Value> => ctx.step('a', work)
export const field = async <Value extends { id: string }>(work: () => Promise<Value>): Promise<string> =>
  (await ctx.step('a', work)).id
export const fake: DurableContext['step'] = async (_name, work) => await work({ key: 'key' })
is<Row>()(await ctx.step('a', async ({ key }) => (key ? make<Row>() : make<Row>())))
export const keyed = <Value>(work: (key: string) => Promise<Value>): Promise<Value> =>
  ctx.step('a', ({ key }) => work(key))

const app = new Celeriac({ broker: 'memory://' })
app.task('flow', z.object({ id: z.int() }), (_, { step }) => step('a', () => 1), {
  durable: true,
  onFailure: ({ id }, error, { request }) => [is<number>()(id), error.name, request.id],
})

declare function child<Result>(): Signature<[], Result>
type Plain = Omit<Row, 'size' | 'file' | 'parent'>
is<Plain>()(await ctx.call('a', child<Plain>()))
is<Json>()(await ctx.call('a', child<Json>()))
is<void>()(await ctx.call('a', child<void>()))
is<Uint8Array>()(await ctx.call('a', child<Uint8Array>()))
is<unknown>()(await ctx.call('a', app.signature('python')))
is<Plain>()(await ctx.call<Plain>('a', app.signature('python')))
is<{ name: string }>()(await ctx.call('a', child<User>(), { timeout: 1 }))
is<[{ name: string }, number]>()(await ctx.call('a', group(child<User>(), child<number>())))
is<{ size: number | bigint; files: Uint8Array<ArrayBuffer>[] }>()(
  await ctx.call('a', child<{ size: bigint; files: Buffer[] }>()),
)
export const expected: Plain = await ctx.call('a', app.signature('python'))
export const ask = <Result>(signature: Signature<[], Result>): Promise<Result> => ctx.call('a', signature)
export const askId = async <Result extends { id: string }>(
  signature: Signature<[], Result>,
): Promise<string> => (await ctx.call('a', signature)).id
export const fakeCall: DurableContext['call'] = (_name, _signature, _options) => make<never>()

export const codeOf = (error: unknown): unknown => (error instanceof TaskError ? error.code : undefined)
export class Declined extends TaskError {
  code = 402
}
