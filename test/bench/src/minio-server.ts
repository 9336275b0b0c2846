import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

export interface MinioServer {
  readonly port: number
  /** An artifact root in its empty bucket. */
  readonly url: string
  /** Points S3 clients at this server, and keeps them from looking for credentials anywhere else. */
  readonly env: Readonly<Record<string, string>>
  stop(): Promise<void>
}

/** Starts MinIO from conda-forge on loopback. */
export async function startMinio(): Promise<MinioServer> {
  const script = join(import.meta.dirname, '../../../scripts/conda-packages.mjs')
  const program = join(
    execFileSync(process.execPath, [script, 'minio'], { encoding: 'utf8' }).trim(),
    'minio',
  )
  const [directory, port] = await Promise.all([mkdtemp(join(tmpdir(), 'celeriac-minio-')), findFreePort()])
  await mkdir(join(directory, 'data', 'celeriac'), { recursive: true })
  const [key, secret, endpoint] = ['bench-key', 'bench-secret', `http://127.0.0.1:${port}`]
  const server = spawn(program, ['server', '--quiet', '--address', `127.0.0.1:${port}`, 'data'], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'inherit'],
    env: {
      HOME: directory,
      MINIO_ROOT_USER: key,
      MINIO_ROOT_PASSWORD: secret,
      MINIO_UPDATE: 'off',
      MINIO_BROWSER: 'off',
    },
  })
  const exited = once(server, 'exit')
  process.once('exit', () => server.kill('SIGKILL'))
  while (!(await fetch(`${endpoint}/minio/health/cluster`).catch(() => null))?.ok) {
    if (server.exitCode !== null) throw new Error('MinIO did not start')
    await sleep(100)
  }
  return {
    port,
    url: 's3://celeriac/bench',
    env: {
      AWS_ENDPOINT_URL: endpoint,
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: key,
      AWS_SECRET_ACCESS_KEY: secret,
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    async stop() {
      server.kill('SIGKILL')
      await exited
      await rm(directory, { recursive: true, force: true })
    },
  }
}

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}
