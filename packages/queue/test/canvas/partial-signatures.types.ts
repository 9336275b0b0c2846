/** `signature-types.itest.ts` compiles this file. */
import { z } from 'zod'
import { Celeriac, chord, type Signature } from '@celeriac/queue'

const app = new Celeriac({ broker: 'memory://' })
const batch = app.task('batch', z.object({ n: z.int() }), ({ n }) => n)
const members = [batch.si({ n: 1 }), batch.si({ n: 2 })] as const
const finish = app.task('finish', z.tuple([z.array(z.number()), z.string()]), ([all]) => all.length)
const add = app.task('add', z.tuple([z.number(), z.number()]), ([a, b]) => a + b)
const tag = app.task('tag', z.tuple([z.number(), z.array(z.string()), z.object({ a: z.int() })]), () => '')
const pad = app.task('pad', z.tuple([z.number(), z.string().optional()]), () => '')
const sum = app.task('sum', z.tuple([z.number()], z.number()), () => 0)

chord(members, finish.s('tenant'))
chord([batch.si({ n: 1 }), batch.si({ n: 2 })], finish.s('tenant'))
add
  .s(1, 2)
  .pipe(add.s(3))
  .link(tag.s(['x'], { a: 1 }))
add.s(1, 2).link(pad.s()).link(pad.s('x')).link(batch.s())
finish.s([1], 'tenant') satisfies Signature<readonly [], number>
sum.s(1, 2) satisfies Signature<readonly [], number>
pad.s(1) satisfies Signature<readonly [], string>
pad.s() satisfies Signature<readonly [number, string], string>
finish.s() satisfies Signature<readonly [number[], string], number>

// @ts-expect-error The tenant is missing.
chord(members, finish.s())
// @ts-expect-error The tenant is no number.
finish.s(1)
// @ts-expect-error The body takes no texts.
chord([pad.si(1)], finish.s('tenant'))
