/** Derives the arguments and the answer of each operation from its row in `operations`. */
import type { Operation, operations, SchemaName, Schemas } from './operations.ts'

type Row<O extends Operation> = (typeof operations)[O]
type Inferred<Name, Side extends '_input' | '_output'> = Name extends SchemaName
  ? Schemas[`${Name}Schema`] extends Record<Side, infer Value>
    ? Value
    : never
  : never

/** Also accepts readonly arrays, and `undefined` for optional fields. */
type Lenient<T> = T extends readonly (infer Item)[]
  ? readonly Lenient<Item>[]
  : T extends object
    ? { readonly [K in keyof T]: Lenient<T[K]> | ({} extends Pick<T, K> ? undefined : never) }
    : T

/** The content of a file. Browsers cannot send an async iterable; pass them a `File` or `Blob`. */
export type FileContent = Blob | string | AsyncIterable<Uint8Array>

export type BodyOf<O extends Operation> =
  Row<O> extends readonly [string, string, infer More extends { body: string }]
    ? More['body'] extends 'file'
      ? FileContent
      : Lenient<Inferred<More['body'], '_input'>> | (More extends { text: string } ? string : never)
    : never

/** The server parses numbers and switches from text. Callers pass the parsed form, and objects for JSON text. */
type QueryFields<Given, Parsed> = {
  [K in keyof Given]: K extends 'parameters' | 'rename'
    ? Given[K] | Record<string, unknown>
    : unknown extends Given[K]
      ? Parsed[K & keyof Parsed]
      : Parsed[K & keyof Parsed] extends boolean | number | undefined
        ? Parsed[K & keyof Parsed]
        : Given[K]
}

export type QueryOf<O extends Operation> =
  Row<O> extends readonly [string, string, { query: infer Name }]
    ? Lenient<QueryFields<Inferred<Name, '_input'>, Inferred<Name, '_output'>>>
    : never

/** The JSON answer of an operation, or one event of its stream. */
export type AnswerOf<O extends Operation> = Inferred<Row<O>[1], '_output'>

export type ResultOf<O extends Operation> = Row<O>[1] extends 'file'
  ? AsyncGenerator<Uint8Array>
  : Row<O> extends readonly [string, string, { events: true }]
    ? AsyncGenerator<AnswerOf<O>>
    : Promise<AnswerOf<O>>

/** Labelled tuples, so that editors show the names of the arguments. */
interface PathParameters {
  id: [id: string | number]
  name: [name: string]
  version: [version: number]
  operator: [operator: string]
  port: [port: number | string]
  alias: [alias: string]
  pool: [pool: string]
  team: [team: string]
  worker: [worker: string]
}

type PathArguments<Route> = Route extends `${string}{${infer Name extends keyof PathParameters}}${infer Rest}`
  ? [...PathParameters[Name], ...PathArguments<Rest>]
  : []
type BodyArgument<T> = [T] extends [never] ? [] : {} extends T ? [body?: T] : [body: T]
type QueryArgument<T> = [T] extends [never] ? [] : {} extends T ? [query?: T] : [query: T]

/** The parameters of the path, then the body and the query if the operation has them. */
export type ArgumentsOf<O extends Operation> = [
  ...PathArguments<Row<O>[0]>,
  ...BodyArgument<BodyOf<O>>,
  ...QueryArgument<QueryOf<O>>,
]
