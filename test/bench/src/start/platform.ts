/** Starts the embedded platform of a checkout on a data directory that is kept, and measures it. Linux only. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { readProc, treeOf } from '../predict/process-memory.ts'
import { treeCpuSeconds } from '../training/tree-usage.ts'

export interface Installation {
  readonly checkout: string
  readonly env: Readonly<Record<string, string | undefined>>
}

export interface StartedPlatform {
  readonly url: string
  readonly readyMs: number
  readonly readyCpuMs: number
  /** Trains a small model, and returns the time since the launch. */
  readonly finishRun: (options: { readonly isFirst: boolean }) => Promise<number>
  readonly measureMemory: () => { readonly pss: number; readonly anonymous: number }
}

/** The file that npm links as `celeriac`. */
export function commandOf(checkout: string): string {
  const manifest: unknown = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'))
  return join(checkout, z.object({ bin: z.object({ celeriac: z.string() }) }).parse(manifest).bin.celeriac)
}

const csv = ['x,label', ...Array.from({ length: 100 }, (_, row) => `${row},${row % 2}`)].join('\n')
// It uses pandas, Arrow and scikit-learn, so imports that were merely put off would show.
const dag = {
  operator_list: ['read', 'cluster'],
  operator_rels: { read: [{ target: 'cluster', source_index: 0, target_index: 0 }] },
  operator_details: {
    read: { algo_name: 'algo_local_read_file', params: { data_id: 1 } },
    cluster: { algo_name: 'algo_local_kmeans', params: {} },
  },
}
const runSchema = z.looseObject({ id: z.string(), state: z.string(), finished_at: z.string().nullish() })

export async function withPlatform<T>(
  { checkout, env }: Installation,
  work: (platform: StartedPlatform) => Promise<T>,
): Promise<T> {
  const launchedAt = performance.now()
  const args = [commandOf(checkout), 'standalone', '--http-port', '0', '--json']
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(child, 'exit')
  try {
    const first = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
    const readyMs = performance.now() - launchedAt
    const { pid } = child
    if (first.done === true || pid === undefined) throw new Error('the platform ended before it was ready')
    const { url } = z.object({ url: z.string() }).parse(JSON.parse(first.value))
    const call = async (path: string, body?: string, type = 'application/yaml'): Promise<unknown> => {
      const headers = { authorization: `Bearer ${env['CELERIAC_API_TOKEN']}`, 'content-type': type }
      const request = body === undefined ? { headers } : { method: 'POST', headers, body }
      const answer = await fetch(`${url}/api/v1/${path}`, request)
      if (!answer.ok) throw new Error(`${path}: ${(await answer.text()).slice(0, 500)}`)
      return answer.json()
    }
    const finishRun: StartedPlatform['finishRun'] = async ({ isFirst }) => {
      if (isFirst) await call('datasets?id=1&name=bench', csv, 'text/csv')
      let run = runSchema.parse(await call('runs', JSON.stringify({ dag })))
      while (run.state !== 'succeeded') {
        if (run.finished_at) throw new Error(`the run failed: ${JSON.stringify(run)}`)
        await sleep(20)
        run = runSchema.parse(await call(`runs/${run.id}`))
      }
      return performance.now() - launchedAt
    }
    const measureMemory = () => ({ pss: sumMb(pid, 'Pss'), anonymous: sumMb(pid, 'Pss_Anon') })
    return await work({ url, readyMs, readyCpuMs: treeCpuSeconds(pid) * 1_000, finishRun, measureMemory })
  } finally {
    child.kill('SIGTERM')
    await ended
  }
}

function sumMb(root: number, field: string): number {
  const pattern = new RegExp(`^${field}:\\s+(\\d+) kB`, 'm')
  const kib = treeOf(root).map((pid) => Number(pattern.exec(readProc(`/proc/${pid}/smaps_rollup`))?.[1] ?? 0))
  return kib.reduce((sum, each) => sum + each, 0) / 1_024
}
