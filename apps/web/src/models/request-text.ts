/** The same request for a terminal and for a program. The token is read from the environment: it is never in the text. */
import { formatUrl, requests } from '@celeriac/client'
import type { CellRow } from './signature.ts'

export interface PredictRequest {
  readonly server: string
  readonly model: string
  /** Null: who serves. */
  readonly version: number | null
  readonly rows: readonly CellRow[]
  readonly explain?: boolean
}

const addressOf = ({ server, model, version, explain }: PredictRequest): string =>
  formatUrl(
    server,
    requests.predict(
      model,
      { rows: [] },
      { version: version ?? undefined, explain: explain === true ? true : undefined },
    ),
  )

/** Inside of single quotes only a single quote has a meaning. */
const quoted = (text: string): string => `'${text.replaceAll("'", String.raw`'\''`)}'`

export const curlText = (request: PredictRequest): string =>
  [
    `curl ${quoted(addressOf(request))} \\`,
    '  -H "Authorization: Bearer $CELERIAC_API_TOKEN" \\',
    "  -H 'Content-Type: application/json' \\",
    `  -d ${quoted(JSON.stringify({ rows: request.rows }))}`,
  ].join('\n')

/** Python's literals: strings of JSON are strings of Python, but for halves of pairs, which JSON escapes as well. */
function literal(value: unknown, indent = ''): string {
  if (value === null) return 'None'
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (typeof value !== 'object') return JSON.stringify(value)
  const inner = `${indent}    `
  const parts = Array.isArray(value)
    ? value.map((each) => literal(each, inner))
    : Object.entries(value).map(([name, each]) => `${JSON.stringify(name)}: ${literal(each, inner)}`)
  const [open, close] = Array.isArray(value) ? ['[', ']'] : ['{', '}']
  return `${open}\n${parts.map((part) => `${inner}${part},\n`).join('')}${indent}${close}`
}

export const pythonText = (request: PredictRequest): string =>
  `import json, os, urllib.request

rows = ${literal(request.rows)}
request = urllib.request.Request(
    ${JSON.stringify(addressOf(request))},
    data=json.dumps({"rows": rows}).encode(),
    headers={
        "Authorization": "Bearer " + os.environ["CELERIAC_API_TOKEN"],
        "Content-Type": "application/json",
    },
)
with urllib.request.urlopen(request) as answer:
    for prediction in json.load(answer)["predictions"]:
        print(prediction["predict_result"]${request.explain === true ? ', prediction["explanation"]' : ''})
`
