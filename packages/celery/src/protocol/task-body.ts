import { z } from 'zod'
import { subtaskTypes, type SignatureDict, type SignatureOptions } from './signature-dict.ts'
import type { TaskObject, TaskValue } from './task-value.ts'

/** Tells a plain object from a Date, bytes, a tagged value and a list. */
export function isTaskObject(value: unknown): value is TaskObject {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null
}

// What the serializer gave are task values; checking each of them again is most of what a message would cost.
const values = z.custom<readonly TaskValue[]>(Array.isArray, 'a list is expected')
const object = z.custom<TaskObject>(isTaskObject, 'a mapping is expected')

/** A signature keeps the keys that are not known here. */
const signature: z.ZodType<SignatureDict> = z
  .looseObject({
    task: z.string().min(1),
    args: values.nullish(),
    kwargs: object.nullish(),
    options: object.nullish(),
    subtask_type: z.enum(subtaskTypes).nullish(),
    immutable: z.boolean().nullish(),
  })
  .transform((wire) => ({
    ...wire,
    args: wire.args ?? [],
    kwargs: wire.kwargs ?? {},
    options: (wire.options ?? {}) as SignatureOptions,
    subtask_type: wire.subtask_type ?? null,
    immutable: wire.immutable ?? false,
  }))

const signatures = z.array(signature).nullish()

/** Beside the arguments, a body says what follows the task. */
const embedSchema = z.object({
  callbacks: signatures,
  errbacks: signatures,
  chain: signatures,
  chord: signature.nullish(),
})

/** This is the body of protocol 2. */
export const bodyV2Schema = z.tuple([values, object.nullable(), embedSchema.nullable()])
export type TaskBody = z.output<typeof bodyV2Schema>

/**
 * Recognises the body of a task that nothing follows. The schema would return it unchanged, so it need not be asked about
 * most messages.
 */
export function isPlainBodyV2(body: unknown): body is TaskBody {
  if (!Array.isArray(body) || body.length !== 3) return false
  const [args, kwargs, embed] = body as readonly unknown[]
  return (
    Array.isArray(args) &&
    (kwargs === null || isTaskObject(kwargs)) &&
    (embed === null || (isTaskObject(embed) && isPlainEmbed(embed)))
  )
}

const isPlainEmbed = ({ callbacks, errbacks, chain, chord }: TaskObject): boolean =>
  (callbacks ?? errbacks ?? chain ?? chord ?? null) === null

/** The body of protocol 1 also holds what has since become headers. */
export const bodyV1Schema = embedSchema
  .omit({ chain: true })
  .extend({ args: values.nullish(), kwargs: object.nullish() })
  .transform(({ args, kwargs, ...embed }): TaskBody => [args ?? [], kwargs ?? null, embed])
