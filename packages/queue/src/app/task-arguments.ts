import {
  decodeJson,
  encodeJson,
  hasNone,
  isTaskObject,
  TaskError,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { bindArguments, parametersOf, type Parameters, type Wording } from './parameters.ts'
import {
  andThen,
  checkSchema,
  validate,
  type Issue,
  type MaybePromise,
  type Parsed,
  type TaskSchema,
} from './task-schema.ts'
import { compareKeys, dropKeys, keepUnread } from './unknown-keys.ts'
import { parseWireValues } from './wire-values.ts'

export interface Problem {
  readonly path: string
  readonly message: string
}

/** The arguments have values that the task does not take; the fields are named. */
export class ArgumentsError extends TaskError {
  constructor(task: string, problems: readonly Problem[]) {
    const text = problems
      .map(({ path, message }) => (path === '' ? message : `${path}: ${message}`))
      .join('; ')
    super([`the arguments of ${task} are not valid: ${text}`], {
      excType: 'ValidationError',
      excModule: 'celeriac.errors',
    })
  }
}

export interface SentArguments {
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  /** They have nested objects, without unknown keys. */
  readonly isChecked?: boolean
}

/** The schema of a task, as its callers and its workers apply it. */
export class TaskArguments {
  readonly schema: TaskSchema
  readonly parameters: Parameters
  readonly #task: string

  /** @throws AppError CONFIG_INVALID */
  constructor(task: string, schema: TaskSchema) {
    checkSchema(task, schema)
    this.#task = task
    this.schema = schema
    this.parameters = parametersOf(schema)
  }

  /** Gives the value that the schema is asked about. @throws TypeError */
  bind(args: readonly TaskValue[], kwargs: TaskObject, wording: Wording = 'javascript'): unknown {
    return bindArguments(this.#task, this.parameters, args, kwargs, wording)
  }

  /** Gives the arguments as the handler gets them. An unknown key is a fault, because a newer schema may need it. @throws TypeError, ArgumentsError */
  parse({ args, kwargs, isChecked = false }: SentArguments, wording?: Wording): MaybePromise<unknown> {
    const parsed = this.parseBound(this.bind(args, kwargs, wording))
    return andThen(parsed, ({ data, error, input }) => {
      if (error !== undefined) throw this.explain(error.issues)
      if (!isChecked && (this.parameters.isZod || hasNone(kwargs))) return data
      const { absent } = compareKeys(input, data, isChecked ? Infinity : 1)
      return andThen(keepUnread(this.schema, input, absent), (unknown) => {
        if (unknown.length === 0) return data
        throw this.explain(unknown.map((path) => ({ path, message: 'the schema has no such field' })))
      })
    })
  }

  /** Like `parse`, but it drops unknown keys. @throws TypeError, ArgumentsError */
  parseKnown(given: SentArguments): MaybePromise<unknown> {
    const { args, kwargs } = this.dropUnknownFields(given)
    return andThen(this.parseBound(this.bind(args, kwargs)), ({ data, error }) => {
      if (error !== undefined) throw this.explain(error.issues)
      return data
    })
  }

  /** A call without arguments suits a schema for an empty object, and one for `undefined`. */
  parseBound(bound: unknown): ReturnType<typeof parseWireValues> {
    const parsed = parseWireValues(this.schema, bound)
    if (!this.parameters.isOneValue || !isTaskObject(bound) || !hasNone(bound)) return parsed
    return andThen(parsed, (first) =>
      first.error === undefined
        ? first
        : andThen(parseWireValues(this.schema, undefined), (second) =>
            second.error === undefined ? second : first,
          ),
    )
  }

  /** Rejects a call that the worker would reject, and drops the keys that the schema drops. @throws TypeError, ArgumentsError */
  prepare(given: SentArguments): MaybePromise<SentArguments> {
    const sent = this.dropUnknownFields(given)
    const bound = this.bind(sent.args, sent.kwargs)
    return andThen(this.#tryValidate(bound), (parsed) => {
      if (parsed === null) return sent
      const stripped = parsed.error === undefined ? this.#strip(sent, bound, parsed.data) : null
      if (stripped !== null) return stripped
      // The worker sees the values as they arrive: a URL, for example, has become a string by then.
      const text = encodeJson([sent.args, sent.kwargs], { nonFinite: 'write' })
      const [args, kwargs] = decodeJson(text) as [readonly TaskValue[], TaskObject]
      return andThen(this.parseBound(this.bind(args, kwargs)), ({ data, error, input }) => {
        if (error !== undefined) throw this.explain(error.issues)
        return this.#strip({ args, kwargs }, input, data) ?? sent
      })
    })
  }

  /** This much is known without running the schema, and so also for a part of the arguments. */
  dropUnknownFields(given: SentArguments): SentArguments {
    const { named, dropsMoreKwargs } = this.parameters
    if (!dropsMoreKwargs) return given
    const unknown = Object.keys(given.kwargs).filter((key) => !named.some(({ name }) => name === key))
    return unknown.length === 0
      ? given
      : {
          ...given,
          kwargs: dropKeys(
            given.kwargs,
            unknown.map((key) => [key]),
          ),
        }
  }

  explain(issues: readonly Issue[]): ArgumentsError {
    const { named, isTuple } = this.parameters
    const problems = issues.map(({ path: [first = '', ...rest], message }) => ({
      path: [(isTuple ? named[Number(first)]?.name : undefined) ?? first, ...rest].map(String).join('.'),
      message,
    }))
    return new ArgumentsError(this.#task, problems)
  }

  /** A transform or refinement that throws here may depend on the worker's environment, so the worker decides. */
  #tryValidate(bound: unknown): MaybePromise<Parsed | null> {
    try {
      const parsed = validate(this.schema, bound)
      return parsed instanceof Promise ? parsed.catch(() => null) : parsed
    } catch {
      return null
    }
  }

  /** Gives null if the arguments must be serialized first. */
  #strip(sent: SentArguments, input: unknown, output: unknown): MaybePromise<SentArguments> | null {
    const { absent, hasNested, hasInstance } = compareKeys(input, output)
    if (hasInstance) return null
    if (!hasNested && absent.length === 0) return sent
    return andThen(keepUnread(this.schema, input, absent), (unknown) => {
      const paths = unknown.map((path) => this.#locate(sent, path))
      return { ...dropKeys({ args: sent.args, kwargs: sent.kwargs }, paths), isChecked: hasNested }
    })
  }

  /** Turns a path in the bound value into one in the arguments as they were given. */
  #locate({ args }: SentArguments, [first = '', ...rest]: readonly string[]): readonly string[] {
    const { named, isTuple, isOneValue } = this.parameters
    if (isOneValue) return [...(args.length > 0 ? ['args', '0'] : ['kwargs']), first, ...rest]
    const index = isTuple ? Number(first) : named.findIndex(({ name }) => name === first)
    if (index >= 0 && index < args.length) return ['args', String(index), ...rest]
    return ['kwargs', named[index]?.name ?? first, ...rest]
  }
}
