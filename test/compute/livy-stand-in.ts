import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import { startHttpServer } from '@celeriac/runtime'
import { z } from 'zod'
import type { SparkCluster } from './spark-cluster.ts'

const KEPT_LINES = 200
const FORBIDDEN_PROPERTIES = ['spark.master', 'spark.submit.deployMode']

const createSchema = z.strictObject({
  file: z.string(),
  name: z.string().optional(),
  args: z.array(z.string()).default([]),
  conf: z.record(z.string(), z.string()).default({}),
})

interface Batch {
  readonly id: number
  readonly name: string | null
  /** Null for a batch that was refused. */
  process: { readonly child: ChildProcess; readonly closed: Promise<unknown> } | null
  readonly lines: string[]
  state: 'starting' | 'running' | 'success' | 'dead'
}
type Answer = [status: number, body: object]

const logOf = (batch: Batch): string[] =>
  batch.process === null ? [] : ['stdout: ', ...batch.lines, '\nstderr: ']
const viewOf = (batch: Batch): object => ({
  id: batch.id,
  name: batch.name,
  owner: null,
  proxyUser: null,
  state: batch.state,
  appId: null,
  appInfo: { driverLogUrl: null, sparkUiUrl: null },
  log: logOf(batch).slice(-10),
})

/**
 * Not Livy, but a stand-in for its `/batches`, written after its documentation and source. As in Livy before a standalone
 * master, each batch is a real `spark-submit` child, its state is the exit code, and its last 200 lines are kept.
 */
export async function startLivyStandIn(
  cluster: Pick<SparkCluster, 'env' | 'masterUrl' | 'directory'>,
): Promise<{ url: string; stop(): Promise<void> }> {
  const batches = new Set<Batch>()
  let nextId = 0
  const find = (key: string): Batch | undefined =>
    [...batches].find(({ id, name }) => `${id}` === key || name === key)

  /** In the order of Livy's `SessionManager.register`: the name is checked, the batch registered, and then validated. */
  function create(request: z.infer<typeof createSchema>): Answer {
    const id = nextId++
    const { name = null, conf } = request
    if (name !== null && find(name)) {
      return [400, { msg: `Rejected, Reason: Duplicate session name: Some(${name}) for session ${id}` }]
    }
    const batch: Batch = { id, name, process: null, lines: [], state: 'starting' }
    batches.add(batch)
    const forbidden = FORBIDDEN_PROPERTIES.filter((key) => key in conf).join(', ')
    if (forbidden !== '')
      return [
        400,
        { msg: `Rejected, Reason: Blacklisted configuration values in session config: ${forbidden}` },
      ]
    launch(batch, request)
    return [201, viewOf(batch)]
  }

  function launch(batch: Batch, { file, name, args, conf }: z.infer<typeof createSchema>): void {
    const options = Object.entries(conf).flatMap(([key, value]) => ['--conf', `${key}=${value}`])
    const child = spawn(
      join(cluster.env.SPARK_HOME, 'bin', 'spark-submit'),
      [
        '--master',
        cluster.masterUrl,
        ...(name === undefined ? [] : ['--name', name]),
        ...options,
        file,
        ...args,
      ],
      { cwd: cluster.directory, env: { ...process.env, ...cluster.env } },
    )
    batch.process = { child, closed: once(child, 'close') }
    batch.state = 'running'
    for (const stream of [child.stdout, child.stderr]) {
      createInterface(stream).on('line', (line) => {
        if (batch.lines.push(line) > KEPT_LINES) batch.lines.shift()
      })
    }
    child.on('close', (code) => (batch.state = code === 0 ? 'success' : 'dead'))
  }

  async function remove(batch: Batch): Promise<Answer> {
    batch.process?.child.kill('SIGTERM')
    await batch.process?.closed
    batches.delete(batch)
    return [200, { msg: 'deleted' }]
  }

  async function answer(request: IncomingMessage): Promise<Answer> {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1')
    if (request.method !== 'GET' && request.headers['x-requested-by'] === undefined) {
      return [400, { msg: 'Missing Required Header for CSRF protection.' }]
    }
    if (pathname === '/version') return [200, { version: '0.9.0-stand-in' }]
    if (pathname === '/batches' && request.method === 'POST')
      return create(createSchema.parse(await json(request)))
    const [, , key = '', part] = pathname.split('/').map(decodeURIComponent)
    const batch = find(key)
    if (batch === undefined) return [404, { msg: `Session '${key}' not found.` }]
    if (request.method === 'DELETE') return remove(batch)
    if (part !== 'log') return [200, viewOf(batch)]
    const log = logOf(batch)
    const asked = Number(searchParams.get('size') ?? 100)
    const size = asked < 0 ? log.length : asked
    const from = Number(searchParams.get('from') ?? Math.max(0, log.length - size))
    return [200, { id: batch.id, from, total: log.length, log: log.slice(from, from + size) }]
  }

  const server = await startHttpServer(
    (request, response) => {
      void answer(request)
        .catch((error: unknown): Answer => [400, { msg: String(error) }])
        .then(([status, body]) =>
          response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body)),
        )
    },
    { host: '127.0.0.1', port: 0 },
  )
  return {
    url: server.url,
    async stop() {
      await Promise.all([...batches].map(remove))
      await server.stop()
    },
  }
}
