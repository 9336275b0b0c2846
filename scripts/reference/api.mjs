// docs/reference/api.md and a page for each group of routes: the OpenAPI document for people.
import { posix } from 'node:path'
import { anchorOf, fence, link, note, table } from './markdown.mjs'
import { fieldTable, meaningOf, typeText } from './schema-table.mjs'

/** Values that stand in for parameters in the examples. */
const exampleValues = {
  id: {
    bundles: 'e012efd09baa97259ab621ac13c7d9e6423feb08be2b304c03a13548b611084b',
    dags: 'first',
    runs: '01a1fc1c-c625-74b9-83de-9685714d747d',
    datasets: '7',
    attention: '5d1c09e47ab2',
    users: 'ann',
    teams: 'risk-editor',
    tokens: '01a1fc21-0d2f-7be0-8f6c-5f0c2d9a7e41',
    notifications: '7c0e5a52-3b1f-4d0c-9a67-2f4be1d0c8a3',
    iris: '1',
    'task-changes': '01a1fc1c-c625-74b9-83de-9685714d747e',
    'task-calls': '5f0f3c0e-7a53-4b7e-9d0a-1c6a4f2e8b11',
    tasks: '01a1fc1c-c625-74b9-83de-9685714d747d',
  },
  version: '1',
  operator: 'select',
  port: '0',
  pool: 'production',
  team: 'risk',
  worker: 'worker-1@host',
  name: 'breast-cancer',
  alias: 'champion',
}
const exampleQueries = {
  'POST /api/v1/datasets': '?id=7&name=tumours',
  'GET /api/v1/runs/{id}/operators/{operator}/items': '?state=failed',
  'POST /invocations': '?model=breast-cancer',
  'GET /api/train': `?train_task_id=${exampleValues.id.runs}`,
}
const files = { 'application/yaml': 'first.yaml', 'text/csv': 'tumours.csv' }

/** Errors that most routes can give. The first page lists them, and the tables of the routes leave them out. */
const routineErrors = [
  ['400', 'VALIDATION_BODY_INVALID', 'takes parameters or a body'],
  ['401', 'AUTH_TOKEN_INVALID AUTH_TOKEN_MISSING', 'needs a token'],
  ['403', 'AUTH_FORBIDDEN', 'needs a token'],
  ['408', 'VALIDATION_BODY_TIMEOUT', 'takes a body'],
  ['413', 'VALIDATION_BODY_TOO_LARGE', 'takes a body'],
  ['415', 'VALIDATION_CONTENT_TYPE', 'takes a body'],
  ['500', 'INTERNAL_ERROR', 'meets a bug'],
  ['503', 'STORE_UNAVAILABLE', 'uses the database'],
]

const titles = { dags: 'DAGs', datasets: 'Data sets', articles: 'Iris example' }
const titleOf = (tag) => titles[tag] ?? tag[0].toUpperCase() + tag.slice(1)
const fileOf = (tag) => `api/${tag === 'articles' ? 'iris' : tag}.md`
const codeList = (codes) => codes.map((code) => `\`${code}\``).join(', ')

/** Returns the pages by their path below docs/reference, and a function that points another page's links at the schemas. */
export function apiPages(document) {
  const operations = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      path,
      method: method.toUpperCase(),
      ...operation,
    })),
  )
  const groups = document.tags.map((tag) => ({
    ...tag,
    operations: operations.filter(({ tags }) => tags[0] === tag.name),
  }))
  const { schemas } = document.components
  const homes = placeSchemas(schemas, groups)
  const filesByAnchor = new Map([...homes].map(([id, file]) => [anchorOf(id), file]))
  const linkSchemas = (file, text) =>
    text.replaceAll(/\]\((?:api\.md)?#([\w-]+)\)/g, (whole, anchor) => {
      const home = filesByAnchor.get(anchor)
      if (home === undefined) return whole
      return `](${home === file ? '' : posix.relative(posix.dirname(file), home)}#${anchor})`
    })
  const withSchemas = (file, text) => {
    const own = Object.entries(schemas).filter(([id]) => homes.get(id) === file)
    const section = own.map(([id, schema]) => schemaText(id, schema)).join('\n\n')
    return [
      file,
      linkSchemas(file, own.length === 0 ? text : `${text}\n## Schemas\n\n${section.trimEnd()}\n`),
    ]
  }
  const pages = Object.fromEntries([
    withSchemas('api.md', overviewText(document, groups)),
    ...groups.map((group) => withSchemas(fileOf(group.name), groupText(group, document))),
  ])
  return { pages, linkSchemas }
}

/** A schema stands with the first group that uses it, or on the first page if many groups or none do. */
function placeSchemas(schemas, groups) {
  const collect = (value, found) => {
    for (const [, id] of JSON.stringify(value).matchAll(/"#\/components\/schemas\/([^"]+)"/g))
      if (!found.has(id)) collect(schemas[id], found.add(id))
    return found
  }
  const uses = groups.map(({ name, operations }) => ({ name, ids: collect(operations, new Set()) }))
  return new Map(
    Object.keys(schemas).map((id) => {
      const users = uses.filter(({ ids }) => ids.has(id))
      return [id, users.length === 0 || users.length > 4 ? 'api.md' : fileOf(users[0].name)]
    }),
  )
}

function overviewText(document, groups) {
  const rows = groups
    .filter(({ name }) => name !== 'articles')
    .map(({ name, description }) => [link(titleOf(name), fileOf(name)), description])
  const errors = routineErrors.map(([status, codes, when]) => [status, codeList(codes.split(' ')), when])
  return `# HTTP API

${note}
${table(['group', ''], rows)}
The [Iris example](${fileOf('articles')}) has routes of its own, which new programs do not need.

## Conventions

${document.info.description.split('\n\n').slice(1).join('\n\n')}

A running scheduler serves this reference as an OpenAPI ${document.openapi} document at \`/api/openapi.json\`. Bodies are JSON unless a route
says otherwise. Timestamps are ISO 8601 in UTC with milliseconds. The examples assume:

${fence('sh', `export CELERIAC_SERVER=http://127.0.0.1:8780\nexport CELERIAC_API_TOKEN=$(cat .celeriac/token)`)}
## Roles

Each group's table gives the minimum role for its routes. An API token also needs that role's scope: \`read\` for viewer, \`run\` for editor and
\`admin\` for admin. \`public\` routes need no token. \`loopback\` routes need none from the same machine, and a viewer's token
otherwise. See [accounts](../operations/accounts.md).

## Common errors

The routes do not repeat these errors, whose body is [ProblemDetails](#problemdetails). [Error codes](errors.md) explains each code.

${table(['status', 'code', 'from any route that'], errors)}`
}

function groupText({ name, description, operations }, document) {
  const rows = operations.map(({ method, path, summary, ...access }) => [
    link(`\`${method} ${path}\``, `#${anchorOf(`${method} ${path}`)}`),
    access['x-least-role'] ?? (access.security.length === 0 ? 'public' : 'loopback'),
    summary,
  ])
  return `# HTTP API: ${titleOf(name)}

${note}
${description} The [overview](../api.md) covers roles and the errors that any route can give.

${table(['route', 'role', ''], rows)}
## Routes

${operations.map((each) => operationText(each, document)).join('\n')}`
}

function operationText(operation, document) {
  const { method, path, summary, description, operationId, parameters, requestBody } = operation
  const parts = [
    `### ${method} ${path}`,
    [summary, description].filter(Boolean).join('\n\n'),
    `Operation \`${operationId}\`. ${accessText(operation)}`,
    parameters.length === 0 ? '' : parameterTable(parameters),
    requestBody === undefined ? '' : bodyText(requestBody),
    answerTable(operation.responses),
    fence('sh', curlOf(operation, document).join(' \\\n  ')),
  ]
  return parts.filter((part) => part !== '').join('\n\n')
}

function accessText({ security, 'x-least-role': role, 'x-token-scope': scope, ...more }) {
  const scopes = more['x-needs-read'] ? `\`${scope}\` and \`read\` scopes` : `\`${scope}\` scope`
  const predicting = more['x-prediction-tokens'] ? ' Prediction tokens work too.' : ''
  if (security === undefined)
    return `Requires the ${role} role. An API token also needs the ${scopes}.${predicting}`
  return security.length === 0 ? 'Needs no token.' : 'Needs a token, except from the same machine.'
}

const parameterTable = (parameters) =>
  table(
    ['parameter', 'in', 'type', 'required', 'meaning'],
    parameters.map(({ name, in: place, schema, required, description }) => [
      `\`${name}\``,
      place,
      typeText(schema),
      required ? 'yes' : 'no',
      meaningOf({ ...schema, description }),
    ]),
  ).trimEnd()

/** Content types with the same schema share a line. */
function bodyText({ required, content }) {
  const bySchema = new Map()
  for (const [type, { schema }] of Object.entries(content)) {
    const text = schema === undefined ? (type.includes('yaml') ? 'any text' : 'bytes') : typeText(schema)
    bySchema.set(text, [...(bySchema.get(text) ?? []), `\`${type}\``])
  }
  const lines = [...bySchema].map(([text, types]) => `- ${types.join(', ')}: ${text}`)
  return `Body${required ? '' : ' (optional)'}:\n\n${lines.join('\n')}`
}

/** Errors show only their codes, which a page of their own explains. */
function answerTable(responses) {
  const rows = Object.entries(responses).flatMap(([status, { description, content = {}, headers = {} }]) => {
    const codes = [...description.matchAll(/`([A-Z]+_[A-Z_]+)`: /g)].map(([, code]) => code)
    if (codes.length > 0) {
      const body = Object.values(content)
        .map(({ schema }) => typeText(schema))
        .join('; ')
      const isRoutine = routineErrors.some((each) => each[0] === status && each[1] === codes.join(' '))
      return isRoutine && body.startsWith('[ProblemDetails]') ? [] : [[status, codeList(codes), body]]
    }
    const bodies = Object.entries(content).map(([type, { schema, 'x-itemSchema': item }]) => {
      const text = item === undefined ? typeText(schema) : `${typeText(item)}, one per event`
      return type === 'application/json' ? text : `\`${type}\`: ${text}`
    })
    const location = headers.Location === undefined ? '' : ' Its address is in `Location`.'
    return [[status, `${description.replace(/\.?$/, '.')}${location}`, bodies.join('; ') || 'none']]
  })
  return table(['status', 'answer', 'body'], rows).trimEnd()
}

function curlOf({ method, path, security, requestBody, responses, tags }, document) {
  const address = path.replaceAll(/\{(\w+)\}/g, (_match, name) => exampleValue(name, path, tags))
  const query = exampleQueries[`${method} ${path}`] ?? ''
  const isStream = Object.values(responses).some(({ content = {} }) => 'text/event-stream' in content)
  return [
    `curl${isStream ? ' -N' : ''}${method === 'GET' ? '' : ` -X ${method}`} "$CELERIAC_SERVER${address}${query}"`,
    ...(security?.length === 0 ? [] : ['-H "Authorization: Bearer $CELERIAC_API_TOKEN"']),
    ...bodyArguments(requestBody, document),
  ]
}

function exampleValue(name, path) {
  const value = exampleValues[name]
  const collection = /^\/api\/(?:v1\/)?([\w-]+)/.exec(path)?.[1] ?? ''
  const found = typeof value === 'object' ? value[collection] : value
  if (found === undefined) throw new Error(`there is no example for the parameter ${name} of ${path}`)
  return found
}

function bodyArguments(requestBody, document) {
  if (requestBody === undefined) return []
  const isAlsoJson = 'application/json' in requestBody.content
  const file = Object.keys(files).find(
    (type) => type in requestBody.content && !(type === 'text/csv' && isAlsoJson),
  )
  if (file !== undefined) return [`-H 'Content-Type: ${file}'`, `--data-binary @${files[file]}`]
  if (!isAlsoJson && 'application/octet-stream' in requestBody.content)
    return [`-H 'Content-Type: application/octet-stream'`, '--data-binary @model.onnx']
  const reference = requestBody.content['application/json']?.schema?.$ref ?? ''
  const example = document.components.schemas[reference.split('/').at(-1)]?.examples?.[0]
  if (example === undefined) throw new Error(`there is no example for a body of ${reference}`)
  return [`-H 'Content-Type: application/json'`, `-d '${JSON.stringify(example)}'`]
}

function schemaText(id, schema) {
  const [example] = schema.examples ?? []
  const choices = schema.oneOf ?? schema.anyOf
  const fields =
    choices === undefined ? fieldTable(schema) : choices.map((choice) => `- ${typeText(choice)}\n`).join('')
  return [
    `### ${id}`,
    schema.description ?? '',
    fields.trimEnd(),
    example === undefined ? '' : fence('json', JSON.stringify(example)),
  ]
    .filter((part) => part !== '')
    .join('\n\n')
}
