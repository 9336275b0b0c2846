/** Tasks take any Standard Schema (standardschema.dev). This file has its types, and gives every library's answer one form. */
import { AppError } from '@celeriac/core'
import type { z } from 'zod'

interface StandardIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

type StandardResult =
  | { readonly value: unknown; readonly issues?: undefined }
  | { readonly issues: readonly StandardIssue[] }

/** A schema of zod 3 or 4, Valibot, ArkType or any other library that implements Standard Schema. */
export interface TaskSchema<Output = unknown> {
  readonly '~standard': {
    readonly vendor: string
    readonly validate: (value: unknown) => StandardResult | Promise<StandardResult>
    readonly types?: { readonly input: unknown; readonly output: Output } | undefined
  }
}

export type InputOf<Schema extends TaskSchema> = NonNullable<Schema['~standard']['types']>['input']
export type OutputOf<Schema extends TaskSchema> = NonNullable<Schema['~standard']['types']>['output']

/** The tuples of zod 4, zod 3 and Valibot. Their items are a task's arguments by position. */
export type TupleSchema =
  | { readonly _zod: { readonly def: { readonly type: 'tuple' } } }
  | { readonly _def: { readonly items: readonly unknown[] } }
  | { readonly items: readonly unknown[] }

/** The objects of zod 4, zod 3 and Valibot. Their fields are a task's named parameters. */
export type ObjectSchema =
  | { readonly _zod: { readonly def: { readonly type: 'object' } } }
  | { readonly shape: object }
  | { readonly entries: object }

export type MaybePromise<Value> = Value | Promise<Value>

/** Costs no promise unless the schema is asynchronous. */
export const andThen = <Value, Next>(
  value: MaybePromise<Value>,
  use: (value: Value) => MaybePromise<Next>,
): MaybePromise<Next> => (value instanceof Promise ? value.then(use) : use(value))

/** The libraries' own fields say which type was expected, and why each branch of a union has failed. */
export interface Issue {
  readonly message: string
  readonly path: readonly PropertyKey[]
  readonly code?: string | undefined
  readonly expected?: unknown
  readonly values?: readonly unknown[]
  readonly keys?: readonly string[]
  /** Their paths begin at this issue's. */
  readonly errors?: readonly (readonly Issue[])[] | undefined
}

export type Parsed =
  | { readonly data: unknown; readonly error?: undefined }
  | { readonly data?: undefined; readonly error: { readonly issues: readonly Issue[] } }

export const isSchema = (given: unknown): given is TaskSchema =>
  typeof (given as Partial<TaskSchema> | null | undefined)?.['~standard']?.validate === 'function'

/** @throws AppError CONFIG_INVALID */
export function checkSchema(task: string, schema: unknown): void {
  if (isSchema(schema)) return
  const advice = 'pass one of zod 3.24 or later, Valibot or another library, such as z.object({...})'
  throw new AppError('CONFIG_INVALID', `the schema of the task ${task} is not a Standard Schema; ${advice}`, {
    details: { task },
  })
}

export const isZod4 = (schema: TaskSchema): schema is z.ZodType =>
  '_zod' in schema && 'def' in schema && 'meta' in schema

/** @throws what a transform or refinement throws */
export function validate(schema: TaskSchema, value: unknown, zodOptions?: object): MaybePromise<Parsed> {
  if (!isZod4(schema))
    return andThen(schema['~standard'].validate(value), (result) =>
      result.issues === undefined
        ? { data: result.value }
        : { error: { issues: result.issues.map((each) => readIssue(each)) } },
    )
  try {
    return schema.safeParse(value, zodOptions)
  } catch (error) {
    if (!(error instanceof Error) || !error.message.includes('Promise during synchronous parse')) throw error
    return schema.safeParseAsync(value, zodOptions)
  }
}

type Issues = { readonly issues?: readonly StandardIssue[] }

/** zod 3 gives the branches of a union whole paths, so `skipped` keys are cut from them. */
function readIssue(given: StandardIssue, skipped = 0): Issue {
  const {
    message,
    path = [],
    expected,
    issues,
    unionErrors,
  } = given as StandardIssue &
    Issues & { readonly expected?: unknown; readonly unionErrors?: readonly Issues[] }
  const errors =
    unionErrors?.map((branch) => (branch.issues ?? []).map((each) => readIssue(each, path.length))) ??
    issues?.map((each) => [readIssue(each)])
  const keys = path.slice(skipped).map((each) => (typeof each === 'object' ? each.key : each))
  return { message, path: keys, expected, errors }
}
