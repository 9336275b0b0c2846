/**
 * The input of a durable call, as its schema first accepted it. The message has the arguments as they were sent, so the
 * journal keeps only what the schema has made of them. A field is parsed again only if it holds a class instance, or if a
 * deploy has changed its shape.
 */
import { decodeJson, encodeJson, wordsOf, type TaskObject, type TaskValue } from '@celeriac/celery'
import type { z } from 'zod'
import type { Parameters } from '../app/parameters.ts'
import type { TaskArguments } from '../app/task-arguments.ts'
import type { MaybePromise } from '../app/task-schema.ts'
import { parseWireValues } from '../app/wire-values.ts'
import { digest } from './journal-records.ts'
import type { KeptInput } from './step-protocol.ts'
import { applyChanges, fieldOf, findChanges, isPlain, opaque } from './value-changes.ts'

type Fields = Record<string, unknown>

export interface RestoredInput {
  /** A list for a tuple, and an object for an object. It lacks the fields that have a problem. */
  readonly value: unknown
  readonly problems: readonly { readonly path: string; readonly message: string }[]
  /** The schema has changed since the input was kept. */
  readonly isChanged: boolean
}

export interface InputKeeper {
  /** The digest of the arguments as they were sent. */
  readonly digest: string
  keep(value: unknown, before?: KeptInput): KeptInput
  restore(kept?: KeptInput, isStrict?: boolean): MaybePromise<RestoredInput>
}

const innerKeys = 'items rest catchall element innerType in out options left right valueType'.split(' ')
/** A recursive schema that a function builds has no end. */
const mostParts = 500
const knownShapes = new WeakMap<z.ZodType, string>()

/** Refinements and the values of defaults are no part of a shape. */
export function digestShape(schema: z.ZodType): string {
  const seen = new Set<unknown>()
  const describe = (part: z.ZodType): unknown => {
    if (seen.has(part) || seen.size === mostParts) return null
    seen.add(part)
    const def = part._zod.def as unknown as Fields
    const shape = (def['shape'] ?? {}) as Fields
    const inner = [...Object.values(shape), ...innerKeys.flatMap((key) => def[key] ?? [])] as z.ZodType[]
    return [def['type'], Object.keys(shape), inner.map(describe)]
  }
  const shape = knownShapes.get(schema) ?? digest(JSON.stringify(describe(schema))).slice(0, 8)
  knownShapes.set(schema, shape)
  return shape
}

/** The arguments of one call. Make it before they are parsed, because a transform may change them in place. */
export class CallInput implements InputKeeper {
  readonly digest: string
  readonly #schema: z.ZodTuple | z.ZodObject
  readonly #parameters: Parameters
  readonly #text: string

  constructor({ schema, parameters }: TaskArguments, args: readonly TaskValue[], kwargs: TaskObject) {
    this.#schema = schema as z.ZodTuple | z.ZodObject
    this.#parameters = parameters
    this.#text = encodeJson([args, kwargs], { nonFinite: 'write' })
    this.digest = digest(this.#text)
  }

  /** The fields that only `before` has stay, for the code that a rollback brings back. */
  keep(value: object, before?: KeptInput): KeptInput {
    const names = before?.names ?? this.#parameters.named.map(({ name }) => name)
    const sent = this.#bind(names)
    const fields = this.#listFields({ ...sent, ...value }).map(([key, schema]) => {
      const changes = findChanges(fieldOf(sent, key), fieldOf(value, key))
      return [key, { shape: digestShape(schema), ...(changes.length > 0 && { changes }) }] as const
    })
    return { digest: this.digest, names, fields: { ...before?.fields, ...Object.fromEntries(fields) } }
  }

  /** Without `kept`, it reads arguments that were once accepted: it drops unknown fields, and no refinement fails unless `isStrict`. */
  restore(kept?: KeptInput, isStrict = false): RestoredInput {
    const names = kept?.names ?? this.#parameters.named.map(({ name }) => name)
    const sent = this.#bind(names)
    let copy: Fields | undefined
    const entries: [string, unknown][] = []
    const problems: { path: string; message: string }[] = []
    let isChanged = false
    for (const [key, schema] of this.#listFields(sent, kept)) {
      const { shape, changes = [] } = (fieldOf(kept?.fields, key) ?? {}) as Partial<
        KeptInput['fields'][string]
      >
      const isWhole = shape !== undefined && !changes.some(([, kind]) => kind === 'opaque')
      const isSame = shape === digestShape(schema)
      const parsed =
        isSame && isWhole ? null : parseAgain(schema, fieldOf((copy ??= this.#bind(names)), key), isStrict)
      const value = shape === undefined ? undefined : applyChanges(fieldOf(sent, key), changes)
      isChanged ||= !isSame
      if (parsed !== null && 'data' in parsed) entries.push([key, merge(value, parsed.data)])
      else if (parsed === null || (isWhole && !parsed.isOtherType)) entries.push([key, value])
      else problems.push({ path: key, message: parsed.message })
    }
    const present = entries.filter(([, value]) => value !== undefined)
    const value = Object.fromEntries(present)
    return { value: this.#parameters.isTuple ? Object.assign([], value) : value, problems, isChanged }
  }

  /** Gives a new copy of the arguments, by name or for a tuple by position. */
  #bind(names: readonly string[]): Fields {
    const [args, kwargs] = decodeJson(this.#text) as [TaskValue[], TaskObject]
    if (!this.#parameters.isTuple)
      return {
        ...Object.fromEntries(names.slice(0, args.length).map((name, at) => [name, args[at]])),
        ...kwargs,
      }
    const named = names.flatMap((name, at) => (Object.hasOwn(kwargs, name) ? [[at, kwargs[name]]] : []))
    return Object.fromEntries([...args.entries(), ...named]) as Fields
  }

  /** A check of the whole object may have added undeclared fields, which only `kept` has. */
  #listFields(sent: Fields, kept?: KeptInput): readonly (readonly [string, z.ZodType])[] {
    const { def } = this.#schema
    const [declared, more] = 'items' in def ? [def.items, def.rest] : [def.shape, def.catchall]
    const takesMore = this.#parameters.takesMoreArgs || this.#parameters.takesMoreKwargs
    const isOther = (key: string): boolean =>
      !Object.hasOwn(declared, key) &&
      (Object.hasOwn(sent, key) || kept?.fields[key]?.shape === digestShape(more as z.ZodType))
    const others = takesMore ? Object.keys({ ...sent, ...kept?.fields }).filter(isOther) : []
    return [...Object.entries(declared), ...others.map((key) => [key, more])] as [string, z.ZodType][]
  }
}

/** Skips refinements only if parsing with them fails, because checks also trim values and choose the branch of a union. */
function parseAgain(
  schema: z.ZodType,
  sent: unknown,
  isStrict: boolean,
  skipChecks = false,
): { readonly data: unknown } | { readonly message: string; readonly isOtherType: boolean } {
  let problem
  try {
    const parsed = parseWireValues(schema, sent, { dropsUnknownKeys: true, skipChecks })
    if (parsed instanceof Promise) {
      parsed.catch(() => undefined)
      throw new TypeError('a durable task cannot repeat an asynchronous transform of this field')
    }
    const { data, error } = parsed
    if (error === undefined) return { data }
    const isOtherType = error.issues.some(({ code }) => code === 'invalid_type' || code === 'invalid_union')
    const message = error.issues.map((issue) => [...issue.path, issue.message].join(': ')).join(', ')
    problem = { message, isOtherType }
  } catch (error) {
    problem = { message: wordsOf(error), isOtherType: false }
  }
  return skipChecks || isStrict ? problem : parseAgain(schema, sent, false, true)
}

/** A kept value takes precedence, unless the schema now gives another type in its place. */
export function merge(kept: unknown, fresh: unknown): unknown {
  if (kept === opaque || kept === undefined) return fresh
  if (kept === null) return kept
  if (fresh !== undefined && fresh !== null && Object.getPrototypeOf(kept) !== Object.getPrototypeOf(fresh))
    return fresh
  if (Array.isArray(kept)) return kept.map((item, index) => merge(item, fieldOf(fresh, index)))
  if (!isPlain(kept)) return kept
  const keys = Object.keys({ ...kept, ...(fresh as object) })
  return Object.fromEntries(keys.map((key) => [key, merge(fieldOf(kept, key), fieldOf(fresh, key))]))
}
