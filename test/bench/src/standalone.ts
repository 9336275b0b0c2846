import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export interface Standalone {
  readonly url: string
  readonly pid: number
  readonly directory: string
  /** The headers that authorize a request. */
  readonly headers: Readonly<Record<string, string>>
  readonly get: (path: string) => Promise<unknown>
  /** The body is a DAG document unless `type` says otherwise. */
  readonly post: (path: string, body?: string, type?: string) => Promise<unknown>
}

/** Does the work with an embedded platform that has no data, and removes it afterwards. */
export async function withStandalone<T>(
  work: (platform: Standalone) => Promise<T>,
  command: string = join(import.meta.dirname, '../../../apps/cli/bin/celeriac.mjs'),
  env: Readonly<Record<string, string>> = {},
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
  const token = randomUUID()
  const child = spawn(
    process.execPath,
    [command, 'standalone', '--http-port', '0', '--concurrency', '1', '--json'],
    {
      env: {
        ...process.env,
        CELERIAC_DATA_DIR: directory,
        CELERIAC_API_TOKEN: token,
        CELERIAC_LOG_LEVEL: 'warn',
        ...env,
      },
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  )
  const ended = once(child, 'exit')
  try {
    const first = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
    if (first.done === true || child.pid === undefined)
      throw new Error('the platform ended before it was ready')
    const { url } = JSON.parse(first.value) as { readonly url: string }
    const headers = { authorization: `Bearer ${token}` }
    const call = async (path: string, request: RequestInit): Promise<unknown> => {
      const answer = await fetch(url + path, request)
      if (!answer.ok) throw new Error(`${path}: ${(await answer.text()).slice(0, 500)}`)
      return answer.json()
    }
    return await work({
      url,
      pid: child.pid,
      directory,
      headers,
      get: (path) => call(path, { headers }),
      post: (path, body, type = 'application/yaml') =>
        call(path, { method: 'POST', headers: { ...headers, 'content-type': type }, body: body ?? null }),
    })
  } finally {
    child.kill('SIGTERM')
    await ended
    rmSync(directory, { recursive: true, force: true })
  }
}
