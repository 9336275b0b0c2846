/**
 * The parameters of a task, and how a call's arguments fit them by Python's rules. A tuple takes arguments by position, and
 * by name where an item of zod 4 has a title. An object takes its fields by name, or by position in their order. Any other
 * schema takes one value.
 */
import { z } from 'zod'
import { hasNone, type TaskObject, type TaskValue } from '@celeriac/celery'
import { isZod4, type TaskSchema } from './task-schema.ts'

/** A Python caller reads the error, and expects Python's words. */
export type Wording = 'python' | 'javascript'

interface Parameter {
  readonly name: string
  readonly isRequired: boolean
  readonly isPositionalOnly: boolean
}

export interface Parameters {
  readonly named: readonly Parameter[]
  /** A tuple with a rest element: Python's `*args`. */
  readonly takesMoreArgs: boolean
  /** An object that keeps unknown keys: Python's `**kwargs`. */
  readonly takesMoreKwargs: boolean
  /** An object that strips unknown keys. */
  readonly dropsMoreKwargs?: boolean
  readonly isTuple: boolean
  /** The schema has no named parameters. It gets the keyword arguments as an object, or else the only positional one. */
  readonly isOneValue?: boolean
  /** A tuple or an object of zod 4, whose parts can be parsed one by one. */
  readonly isZod?: boolean
}

/** The fields in which zod 3, zod/mini and Valibot keep the parts of a tuple or an object. */
interface Parts {
  readonly items?: unknown
  readonly shape?: object
  readonly entries?: object
  readonly type?: string
  readonly _zod?: { readonly def: Parts }
}

export function parametersOf(schema: TaskSchema): Parameters {
  const type = isZod4(schema) ? schema.def.type : undefined
  if (type === 'tuple') return describeTuple(schema as z.ZodTuple)
  if (type === 'object') return describeObject(schema as z.ZodObject)
  const parts = schema as Parts
  const { items, shape } = parts._zod?.def ?? parts
  if (Array.isArray(items)) return { named: [], takesMoreArgs: true, takesMoreKwargs: false, isTuple: true }
  const fields = shape ?? (parts.type?.endsWith('object') === true ? parts.entries : undefined)
  const named = Object.keys(fields ?? {}).map((name) => ({
    name,
    isRequired: false,
    isPositionalOnly: false,
  }))
  return {
    named,
    takesMoreArgs: false,
    takesMoreKwargs: true,
    isTuple: false,
    isOneValue: fields === undefined,
  }
}

function describeTuple({ def: { items, rest } }: z.ZodTuple): Parameters {
  const named = items.map((item, index) => {
    const title = titleOf(item as z.ZodType)
    return {
      name: title ?? `arg${index + 1}`,
      isRequired: isRequired(item),
      isPositionalOnly: title === undefined,
    }
  })
  return { named, takesMoreArgs: rest !== null, takesMoreKwargs: false, isTuple: true, isZod: true }
}

function describeObject({ def: { shape, catchall } }: z.ZodObject): Parameters {
  return {
    named: Object.entries(shape).map(([name, item]) => ({
      name,
      isRequired: isRequired(item),
      isPositionalOnly: false,
    })),
    takesMoreArgs: false,
    takesMoreKwargs: catchall !== undefined && !(catchall instanceof z.ZodNever),
    dropsMoreKwargs: catchall === undefined,
    isTuple: false,
    isZod: true,
  }
}

/** An asynchronous check throws here. The schema then reports a missing value itself. */
function isRequired(item: z.core.$ZodType): boolean {
  try {
    return !z.safeParse(item, undefined).success
  } catch {
    return false
  }
}

/** `.meta({ title: 'x' }).optional()` is as good as the other way round. */
function titleOf(item: z.ZodType): string | undefined {
  const title = z.globalRegistry.get(item)?.title
  if (title !== undefined) return title
  const isWrapped =
    item instanceof z.ZodOptional ||
    item instanceof z.ZodNullable ||
    item instanceof z.ZodDefault ||
    item instanceof z.ZodReadonly
  return isWrapped ? titleOf(item.def.innerType as z.ZodType) : undefined
}

/** Gives the value that the schema is asked about: a list for a tuple, an object for an object. @throws TypeError */
export function bindArguments(
  task: string,
  parameters: Parameters,
  args: readonly TaskValue[],
  kwargs: TaskObject,
  wording: Wording,
): unknown {
  const { named, takesMoreArgs, takesMoreKwargs, isTuple } = parameters
  if (parameters.isOneValue === true) {
    if (args.length === 0) return kwargs
    if (args.length === 1 && hasNone(kwargs)) return args[0]
    throw new TypeError(`${task} takes one value, but got several arguments`)
  }
  const isFit = args.length === named.length || (takesMoreArgs && args.length > named.length)
  if (isTuple && isFit && hasNone(kwargs)) return args
  const call = `${task.slice(task.lastIndexOf('.') + 1)}()`
  const fault = (python: string, javascript: string): TypeError =>
    new TypeError(wording === 'python' ? `${call} ${python}` : `${task} ${javascript}`)
  const values = new Map<string, TaskValue>()
  for (const [index, parameter] of named.entries())
    if (index < args.length) values.set(parameter.name, args[index] as TaskValue)
  const more: Record<string, TaskValue> = {}
  for (const [name, value] of Object.entries(kwargs)) {
    const parameter = named.find((candidate) => candidate.name === name && !candidate.isPositionalOnly)
    if (parameter === undefined) {
      if (!takesMoreKwargs)
        throw fault(`got an unexpected keyword argument '${name}'`, `has no field '${name}'`)
      more[name] = value
    } else if (values.has(name))
      throw fault(`got multiple values for argument '${name}'`, `got '${name}' by position and by name`)
    else values.set(name, value)
  }
  if (args.length > named.length && !takesMoreArgs) throw fault(...describeExcess(named, args.length))
  const missing = named.filter((each) => each.isRequired && !values.has(each.name))
  if (missing.length > 0) throw fault(...describeMissing(missing, isTuple))
  if (!isTuple) return { ...Object.fromEntries(values), ...more }
  const last = named.findLastIndex(({ name }) => values.has(name))
  return [...named.slice(0, last + 1).map(({ name }) => values.get(name)), ...args.slice(named.length)]
}

type Wordings = readonly [python: string, javascript: string]

function describeExcess(named: readonly Parameter[], given: number): Wordings {
  const most = named.length
  const least = named.filter((each) => each.isRequired).length
  const takes = least === most ? `${most}` : `from ${least} to ${most}`
  const noun = `argument${most === 1 && least === most ? '' : 's'}`
  return [
    `takes ${takes} positional ${noun} but ${given} ${given === 1 ? 'was' : 'were'} given`,
    `takes ${takes} ${noun}, but got ${given}`,
  ]
}

function describeMissing(missing: readonly Parameter[], isTuple: boolean): Wordings {
  const names = missing.map(({ name }) => `'${name}'`)
  const last = names.pop() ?? ''
  const comma = names.length > 1 ? ',' : ''
  const list = names.length === 0 ? last : `${names.join(', ')}${comma} and ${last}`
  const plural = missing.length === 1 ? '' : 's'
  return [
    `missing ${missing.length} required positional argument${plural}: ${list}`,
    `needs the ${isTuple ? 'argument' : 'field'}${plural} ${list}`,
  ]
}
