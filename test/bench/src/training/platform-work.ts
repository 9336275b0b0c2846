/** Uploads and runs on the embedded platform, with the time and the disk space that they take. */
import { once } from 'node:events'
import { createReadStream, readdirSync, statSync } from 'node:fs'
import { request, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { z } from 'zod'
import type { Standalone } from '../standalone.ts'
import { treeCpuSeconds } from './tree-usage.ts'

const runSchema = z.object({
  state: z.string(),
  operators: z.array(
    z.looseObject({ id: z.string(), started_at: z.string().nullable(), finished_at: z.string().nullable() }),
  ),
})

export async function timed<T extends object>({ pid }: Standalone, work: () => Promise<T>) {
  const [cpuSeconds, startedAtMs] = [treeCpuSeconds(pid), performance.now()]
  const result = await work()
  const wallSeconds = (performance.now() - startedAtMs) / 1_000
  return { ...result, cpu_s: treeCpuSeconds(pid) - cpuSeconds, wall_s: wallSeconds }
}

/** Uploads data set 1. It avoids `fetch`, whose streams would take much of a core from the platform. */
export async function upload({ url, headers }: Standalone, file: string): Promise<{ uri: string }> {
  console.error('uploading')
  const sending = request(`${url}/api/v1/datasets?id=1&name=bench`, {
    method: 'POST',
    headers: { ...headers, 'content-type': 'text/csv', 'content-length': statSync(file).size },
  })
  const [[answer]] = await Promise.all([
    once(sending, 'response') as Promise<[IncomingMessage]>,
    pipeline(createReadStream(file, { highWaterMark: 2 ** 20 }), sending),
  ])
  const body = await text(answer)
  if (answer.statusCode !== 201) throw new Error(`the upload failed: ${body}`)
  return z.object({ uri: z.string() }).parse(JSON.parse(body))
}

/** Waits for the run and gives the seconds of each operator. Its event stream ends with it, so nothing is polled. */
export async function followRun(
  { url, headers, get }: Standalone,
  id: string,
): Promise<Record<string, number>> {
  await (await fetch(`${url}/api/v1/runs/${id}/events`, { headers })).text()
  const { state, operators } = runSchema.parse(await get(`/api/v1/runs/${id}`))
  if (state !== 'succeeded') throw new Error(`the run is ${state}: ${JSON.stringify(operators)}`)
  return Object.fromEntries(
    operators.map(({ id: name, started_at: start, finished_at: end }) => [
      name,
      (Date.parse(end ?? '') - Date.parse(start ?? '')) / 1_000,
    ]),
  )
}

/** The sizes of the stored upload and of all other artifacts. Hard links to one file count once. */
export function measureArtifacts({ directory }: Standalone, uploadUri: string) {
  const root = join(directory, 'artifacts')
  const stored = statSync(new URL(uploadUri))
  const sizes = new Map(
    readdirSync(root, { recursive: true, encoding: 'utf8' })
      .map((name) => statSync(join(root, name)))
      .filter((entry) => entry.isFile() && entry.ino !== stored.ino)
      .map(({ ino, size }) => [ino, size]),
  )
  return {
    stored_upload_mib: stored.size / 2 ** 20,
    artifacts_mib: [...sizes.values()].reduce((sum, size) => sum + size, 0) / 2 ** 20,
  }
}
