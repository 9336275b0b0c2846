import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect, createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { until } from '../support/until.ts'

export interface RayCluster {
  /** The dashboard, on a loopback port. */
  readonly url: string
  readonly token: string
  /** While it is away, every connection is closed at once. Ray and its jobs go on. */
  setAway(isAway: boolean): void
  get<T>(path: string): Promise<T>
  stop(): Promise<void>
}

export interface RayOptions {
  readonly cpus?: number
  /** Ray only counts them, so the machine needs none. */
  readonly gpus?: number
  /** Further variables of the cluster. */
  readonly env?: Readonly<Record<string, string>>
  /** A loopback port of the test that jobs reach under the same address. */
  readonly storePort?: number
}

const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']

/** A real Ray head from the Python of TEST_COMPUTE_PYTHON, cut off from every network; see `ray_head.py`. */
export async function startRay({
  cpus = 4,
  gpus = 0,
  env = {},
  storePort,
}: RayOptions = {}): Promise<RayCluster> {
  const python = process.env['TEST_COMPUTE_PYTHON']
  if (python === undefined) throw new Error('TEST_COMPUTE_PYTHON is not set: run this by scripts/test.mjs')
  // Ray makes Unix sockets far below this directory, and their paths may have 107 bytes.
  const directory = await mkdtemp('/tmp/ray-')
  const token = randomBytes(16).toString('hex')
  const asRoot = process.getuid?.() === 0 ? [] : ['--map-root-user']
  const head = spawn(
    'unshare',
    [
      ...asRoot,
      ...namespaces,
      python,
      join(import.meta.dirname, 'ray_head.py'),
      directory,
      String(cpus),
      String(gpus),
      String(storePort ?? ''),
    ],
    {
      env: {
        // Tests compare a fit with the local one, so both need the same kernels if the machine chooses them.
        ...Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith('OPENBLAS_'))),
        ...env,
        PATH: `${process.env['PATH']}:/usr/sbin:/sbin`,
        RAY_AUTH_MODE: 'token',
        RAY_AUTH_TOKEN: token,
      },
    },
  )
  let output = ''
  for (const stream of [head.stdout, head.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()))
  await once(head, 'spawn')
  const exited = once(head, 'exit')

  let isAway = false
  const bridge = createServer((client) => {
    if (isAway) client.destroy()
    else pipeline(client, connect(join(directory, 'dashboard.sock')), client, () => client.destroy())
  }).listen(0, '127.0.0.1')
  await once(bridge, 'listening')
  const url = `http://127.0.0.1:${(bridge.address() as AddressInfo).port}`

  const storeBridge =
    storePort === undefined
      ? null
      : createServer((client) => {
          pipeline(client, connect(storePort, '127.0.0.1'), client, () => client.destroy())
        }).listen(join(directory, 'store.sock'))

  const cluster: RayCluster = {
    url,
    token,
    setAway: (value) => {
      isAway = value
    },
    get: async <T>(path: string) => {
      const headers = { authorization: `Bearer ${token}`, connection: 'close' }
      const answer = await fetch(url + path, { headers, signal: AbortSignal.timeout(30_000) })
      if (!answer.ok) throw new Error(`GET ${path}: ${answer.status} ${await answer.text()}`)
      return (await answer.json()) as T
    },
    stop: async () => {
      head.stdin.destroy()
      await exited
      bridge.close()
      storeBridge?.close()
      await rm(directory, { recursive: true, force: true })
    },
  }
  const isReady = async (): Promise<boolean> => {
    if (head.exitCode !== null) return false
    const status = JSON.stringify(await cluster.get('/api/cluster_status'))
    if (!status.includes('"CPU"')) throw new Error(`Ray reports no machine yet: ${status}`)
    return true
  }
  if (await until(isReady, { timeoutMs: 300_000, intervalMs: 250 }).catch(() => false)) return cluster
  await cluster.stop()
  throw new Error(`Ray did not start:\n${output}`)
}
