/** DAGs whose operators print, return and fail with every secret that they can reach. */
import { marker } from './canaries.ts'

/** `texts` is a Python expression for a mapping of the texts to spill. */
const spill = (texts: string): string => `
import base64, json, logging, os, sys, urllib.parse, warnings
import pandas as pd
from opentelemetry import trace

def run(inputs, params, ctx):
    texts = ${texts}
    with trace.get_tracer("mine").start_as_current_span("spill") as span:
        for name, text in texts.items():
            print("${marker}", text, repr(text), json.dumps(text), text.encode(), urllib.parse.quote(text))
            print(base64.b64encode(text.encode()).decode(), file=sys.stderr)
            os.write(1, f"{text}\\n".encode())
            logging.warning("%s", text)
            span.set_attribute(name, f"${marker} {text}")
        everything = "${marker} " + " ".join(texts.values())
        warnings.warn(everything)
        ctx.value("spilled", {"${marker}": list(texts.values())})
        with open("spilled.txt", "w") as file:
            file.write(everything)
        ctx.file("spilled.txt")
        ctx.metric("spilled.txt", 1, step=0)
        for name, text in texts.items():
            if len(text) < 200 and text.isprintable():
                ctx.metric(f"${marker} {text}", 1, step=0)
                ctx.link(name, f"https://board.example/?q={urllib.parse.quote(text)}")
        if params.get("fails"):
            raise RuntimeError(everything) from KeyError(list(texts.values()))
    if params.get("reports"):
        return {"${marker}": 1, "all": everything, "nested": {"each": list(texts.values())}}
    return pd.DataFrame({"text": list(texts.values()) if params.get("table") else ["${marker}"]})
`

const python = (texts: string, params: object = {}, more: object = {}) => ({
  algo_name: 'python',
  params: { code: spill(texts), params, ...more },
})
const reporting = (texts: string, params: object = {}, more: object = {}) =>
  python(texts, { ...params, reports: true }, { ...more, outputs: [{ name: 'report', type: 'Report' }] })
const documentOf = (name: string, operators: object, more: object = {}) => ({
  name: `${marker}-${name}`,
  parameters: {},
  pool: marker,
  ...more,
  dag: { operator_details: operators },
})

/** `variables` are the names of the worker's variables that hold secrets. */
export function configuredSecrets(variables: readonly string[]) {
  const environment = `{name: os.environ[name] for name in ${JSON.stringify(variables)} if name in os.environ}`
  const connections = [
    'key',
    'json_key',
    'hook',
    'basic',
    'login',
    'bearer',
    'shop',
    'mysql',
    'options',
    'tool',
  ]
  const parts = `{name: repr([getattr(ctx.connection(name), part, None) for part in ("url", "password", "headers", "env")]
        + [ctx.connection(name).value if "key" in name else None]) for name in ${JSON.stringify(connections)}}`
  const calls = ['basic', 'login', 'bearer', 'hook'].flatMap((connection) => [
    [`${connection}_echo`, { http: { connection, path: '/echo' } }],
    [`${connection}_refused`, { http: { connection, path: '/refuse' } }],
  ])
  const queries = ['shop', 'mysql', 'options'].map((connection) => [
    `${connection}_query`,
    { algo_name: 'read_sql', params: { connection, query: 'SELECT * FROM missing' } },
  ])
  return documentOf('configured', {
    prints: python(environment),
    fails: python(environment, { fails: true }),
    reports: reporting(environment),
    connected_reports: reporting(parts, {}, { connections }),
    connected: python(parts, {}, { connections }),
    connected_fails: python(parts, { fails: true }, { connections }),
    task: { task: `${marker}.variable`, args: ['PAYMENTS_API_KEY', false] },
    task_fails: { task: `${marker}.variable`, args: ['PAYMENTS_API_KEY', true] },
    ordinary: { task: 'plain.returns', args: ['analytics'] },
    command: { command: { connection: 'tool', args: [marker] } },
    command_fails: { command: { connection: 'tool', args: ['fail'] } },
    ...Object.fromEntries([...calls, ...queries]),
  })
}

const given = `{"given": str(params["given"])}`
const use = (path: string, token: string) => ({
  http: {
    connection: 'open',
    method: 'POST',
    path,
    headers: { Authorization: `Bearer ${token}` },
    body: { token },
  },
})
const fetchToken = (name: string) => ({
  http: { connection: 'open', path: `/token/${name}` },
  sensitive: true,
})

export const child = documentOf(
  'child',
  { use: use('/child', '${{ parameters.given }}'), own: fetchToken('child') },
  { parameters: { given: { type: 'string' } } },
)

/** Fetches tokens, and hands them on in every way that a value can travel. */
export function fetchedSecrets(tokenUrl: string) {
  const token = '${{ operators.login.issued }}'
  return documentOf('fetched', {
    login: fetchToken('operator'),
    use: use('/next', token),
    refused: use('/refuse', token),
    again: use('/again', '${{ operators.use.sent }}'),
    each: { ...use('/item', '${{ item }}'), for_each: '${{ operators.login.all }}' },
    prints: python(given, { given: token }),
    fails: python(given, { given: token, fails: true }),
    table: { ...python(given, { given: token, table: true }), sensitive: true },
    released: { ...reporting(given, { given: token }), sensitive: 'inputs' },
    command_fails: { command: { connection: 'tool', args: ['fail', token] } },
    child: { run: { dag: child.name, parameters: { given: token }, output: 'own' } },
    after_child: use('/after-child', '${{ operators.child.issued }}'),
    task: { task: 'plain.returns', args: [token] },
    task_fails: { task: 'plain.fails', args: [token] },
    sensitive_task: { task: 'sensitive.fetches', args: [tokenUrl] },
    after_task: use('/after-task', '${{ operators.sensitive_task.issued }}'),
    sensitive_task_fails: { task: 'sensitive.fails', args: ['${{ operators.sensitive_task.issued }}'] },
  })
}

const readTicket = `
import os
import pandas as pd

def run(inputs, params, ctx):
    ctx.value("ticket", os.environ["TICKET"])
    return pd.DataFrame({"ticket": [os.environ["TICKET"]]})
`

export const cached = documentOf('cached', {
  read: { algo_name: 'python', params: { code: readTicket }, sensitive: true, cache: true },
  use: use('/cached', '${{ operators.read.ticket }}'),
})

/** Stays open, so that the routes for waiting runs have something to show. */
export const waiting = documentOf('waiting', {
  login: fetchToken('waiting'),
  ask: { wait: { approval: { message: `${marker} \${{ operators.login.issued }}`, notify: 'hook' } } },
})
