import { httpSchemas } from '@celeriac/contracts'
import { errorCodes, isRole, scopeFor, type ErrorCode } from '@celeriac/core'
import type { BodyContent } from '@celeriac/runtime/http'
import { z } from 'zod'
import { problemForm } from '../http/error-form.ts'
import { bodyExamples, schemaExamples } from './examples/index.ts'
import { routeTags, type AnswerSpec, type Route } from '../http/route.ts'

type Json = Record<string, unknown>

/** Codes that any route may answer. */
const codesOfAll: readonly ErrorCode[] = ['INTERNAL_ERROR', 'STORE_UNAVAILABLE']
const codesOfGate: readonly ErrorCode[] = ['AUTH_TOKEN_MISSING', 'AUTH_TOKEN_INVALID', 'AUTH_FORBIDDEN']
const codesOfBody: readonly ErrorCode[] = [
  'VALIDATION_BODY_TOO_LARGE',
  'VALIDATION_BODY_TIMEOUT',
  'VALIDATION_CONTENT_TYPE',
]

/** Of routes that take new work in: {@link RouteSpec.takesWork}. */
const codesOfIntake: readonly ErrorCode[] = ['BROKER_UNAVAILABLE', 'STORE_FULL']

const description = [
  'Distributed task queue and DAG engine for machine-learning pipelines.',
  '',
  'Errors are RFC 9457 problem details (`application/problem+json`) with a stable `code`, except in',
  'protocols that define their own errors. Every response carries',
  '`X-Request-Id`, copied from the request or generated. Lists are newest first, with a cursor. An existing path returns',
  '405 with `Allow` for other methods. Protected paths, including unknown ones, return 401 without a token and 403 with',
  'a token that lacks permission. Any path returns 431 if the URL and headers exceed 16 KiB.',
].join('\n')

/** The OpenAPI 3.1 document of the route table. Schemas are the ones that check requests and (in tests) answers. */
export function openApiDocument(routes: readonly Route[], version: string, basePath = ''): Json {
  const paths: Record<string, Json> = {}
  for (const route of routes) (paths[route.path] ??= {})[route.method] = operation(route)
  return {
    openapi: '3.1.0',
    info: {
      title: 'Celeriac',
      version,
      description,
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: basePath || '/', description: 'The scheduler that this document was read from' }],
    security: [{ token: [] }],
    tags: Object.entries(routeTags).map(([name, text]) => ({ name, description: text })),
    paths,
    components: {
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description:
            'The admin token (`CELERIAC_API_TOKEN`), a login token (`POST /api/v1/auth/login`) or an API token (`POST /api/v1/tokens`).',
        },
      },
      schemas: componentSchemas(routes),
      headers,
    },
  }
}

const headers = {
  RequestId: {
    description: "Identifies the request. Also appears in the server log and in an error's `instance`.",
    schema: { type: 'string' },
    required: true,
  },
  RetryAfter: { description: 'Seconds to wait before retrying.', schema: { type: 'integer' } },
  Challenge: { description: 'The scheme that is expected: `Bearer`.', schema: { type: 'string' } },
}
const requestIdHeader = { 'X-Request-Id': { $ref: '#/components/headers/RequestId' } }

function operation(route: Route): Json {
  return {
    operationId: route.operationId,
    tags: [route.tag],
    summary: route.summary,
    ...(route.description === undefined ? {} : { description: route.description }),
    ...securityOf(route),
    parameters: [
      ...parameters('path', route.params),
      ...parameters('query', route.query),
      ...Object.entries(route.headers ?? {}).map(([name, header]) => ({
        name,
        in: 'header',
        required: false,
        description: header.description,
        schema: inlineSchema(header.schema),
      })),
    ],
    ...(route.body === undefined ? {} : { requestBody: requestBody(route.body) }),
    responses: { ...answers(route), ...errorAnswers(route) },
  }
}

/** `{}`: without a token too. The role and the scope that a token needs have no place of their own in OpenAPI. */
function securityOf({ access, needsRead, predictionTokens }: Route): Json {
  if (isRole(access))
    return {
      'x-least-role': access,
      'x-token-scope': scopeFor(access),
      ...(needsRead && { 'x-needs-read': true }),
      ...(predictionTokens && { 'x-prediction-tokens': true }),
    }
  return { security: access === 'public' ? [] : [{}, { token: [] }] }
}

function parameters(place: 'path' | 'query', schema: z.ZodType | undefined): Json[] {
  if (schema === undefined) return []
  const { properties = {}, required = [] } = inlineSchema(schema) as {
    properties?: Record<string, Json>
    required?: string[]
  }
  return Object.entries(properties).map(([name, { description: text, ...property }]) => ({
    name,
    in: place,
    required: place === 'path' || required.includes(name),
    description: text,
    schema: property,
  }))
}

const requestBody = ({ required, content }: NonNullable<Route['body']>): Json => ({
  required,
  content: Object.fromEntries(
    Object.entries(content).map(([type, schema]) => [
      type,
      {
        ...bodySchema(schema),
        ...(bodyExamples[type] === undefined ? {} : { example: bodyExamples[type] }),
      },
    ]),
  ),
})

const answers = (route: Route): Json =>
  Object.fromEntries(
    Object.entries(route.answers).map(([status, answer]) => [
      status,
      {
        description: answer.description,
        headers: {
          ...requestIdHeader,
          ...errorHeaders[status],
          ...(answer.location === undefined
            ? {}
            : { Location: { description: answer.location, schema: { type: 'string' }, required: true } }),
        },
        ...answerContent(answer),
      },
    ]),
  )

function answerContent({ schema, contentType, otherTypes = [], events }: AnswerSpec): Json {
  if (schema === undefined && contentType === undefined) return {}
  const described = schema === undefined ? { type: 'string' } : reference(schema)
  return {
    content: {
      [contentType ?? 'application/json']: { schema: events === undefined ? described : eventSchema(events) },
      ...Object.fromEntries(otherTypes.map((type) => [type, {}])),
    },
  }
}

/** Of each event. OpenAPI 3.2 calls it `itemSchema`; before that, tools read it here. */
const eventSchema = (events: NonNullable<AnswerSpec['events']>): Json => ({
  description: 'Each event. Its data is JSON.',
  oneOf: Object.entries(events).map(([event, data]) => ({
    type: 'object',
    properties: {
      event: { const: event },
      id: { type: 'string', description: 'Send the last one back as `Last-Event-ID`.' },
      data: { type: 'string', contentMediaType: 'application/json', contentSchema: reference(data) },
    },
    required: ['event', 'id', 'data'],
  })),
})

/** Errors by status, each with the codes that it may carry. */
function errorAnswers(route: Route): Json {
  const takesInput = [route.params, route.query, route.body].some((part) => part !== undefined)
  const filtersByTeam = parameters('query', route.query).some(({ name }) => name === 'team')
  const codes = new Set<ErrorCode>([
    ...route.errors,
    ...(filtersByTeam ? (['NOT_FOUND_TEAM'] as const) : []),
    ...(route.access === 'public' ? [] : codesOfGate),
    ...(takesInput ? (['VALIDATION_BODY_INVALID'] as const) : []),
    ...(route.body === undefined ? [] : codesOfBody),
    ...(route.takesWork === true ? codesOfIntake : []),
    ...codesOfAll,
  ])
  const byStatus: Record<string, ErrorCode[]> = {}
  const form = route.errorForm ?? problemForm
  for (const code of [...codes].toSorted()) (byStatus[form.statusOf(code)] ??= []).push(code)
  const own = new Set(Object.keys(route.answers))
  return Object.fromEntries(
    Object.entries(byStatus)
      .filter(([status]) => !own.has(status))
      .map(([status, list]) => [
        status,
        {
          description: list.map((code) => `\`${code}\`: ${errorCodes[code].meaning}`).join('\n\n'),
          headers: { ...requestIdHeader, ...errorHeaders[status] },
          content: { [form.contentType]: { schema: reference(form.schema) } },
        },
      ]),
  )
}

const errorHeaders: Readonly<Record<string, Json>> = {
  401: { 'WWW-Authenticate': { $ref: '#/components/headers/Challenge' } },
  429: { 'Retry-After': { $ref: '#/components/headers/RetryAfter' } },
  503: { 'Retry-After': { $ref: '#/components/headers/RetryAfter' } },
  507: { 'Retry-After': { $ref: '#/components/headers/RetryAfter' } },
}

const refPrefix = '#/components/schemas/'

function reference(schema: z.ZodType): Json {
  const id = httpSchemas.get(schema)?.id
  return id === undefined ? inlineSchema(schema) : { $ref: `${refPrefix}${id}` }
}

/** A body of bytes has no schema: so OpenAPI 3.1 wants it. */
function bodySchema(content: BodyContent): Json {
  if (content === 'any') return {}
  return { schema: content === 'file' ? fileForm : reference(content) }
}

const fileForm = {
  type: 'object',
  properties: { file: { contentMediaType: 'application/octet-stream' } },
  required: ['file'],
  description: 'A form with exactly one file part, of any name; its fields are ignored.',
}

/** What a client may send, where that is more than what the server then sees (coerced numbers, defaults). */
function inlineSchema(schema: z.ZodType): Json {
  const { $schema: _dialect, ...rest } = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
  return rest
}

function componentSchemas(routes: readonly Route[]): Json {
  const examples: Json = Object.assign({}, schemaExamples, ...routes.map((route) => route.examples))
  const { schemas } = z.toJSONSchema(httpSchemas, {
    io: 'input',
    unrepresentable: 'any',
    uri: (id) => `${refPrefix}${id}`,
  })
  // By name: they were added in the order in which modules happened to be loaded.
  const byName = Object.entries(schemas).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(
    byName.map(([id, { $schema: _dialect, $id: _id, ...schema }]) => [
      id,
      { ...schema, ...(examples[id] === undefined ? {} : { examples: [examples[id]] }) },
    ]),
  )
}
