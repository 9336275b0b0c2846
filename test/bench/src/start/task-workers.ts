/** Starts task workers on Redis from a project that depends on a checkout, and measures their CPU time. Linux only. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { deleteKeys } from '../tasks/on-redis.ts'
import { treeCpuSeconds } from '../training/tree-usage.ts'
import { commandOf, type Installation } from './platform.ts'

const application = `const app = new Celeriac({ broker: process.env.BROKER, backend: 'disabled://' })
  app.task('add', z.tuple([z.number(), z.number()]), ([x, y]) => x + y)`
const programs = {
  'tasks.mjs': `import { Celeriac } from 'celeriac'
    import { z } from 'zod'
    export ${application}`,
  'tasks.cjs': `const { Celeriac } = require('celeriac')
    const { z } = require('zod')
    ${application}
    exports.app = app`,
  'bullmq.mjs': `import { Worker } from 'bullmq'
    const [url, prefix] = process.argv.slice(2)
    await new Worker('add', async ({ data }) => data.x + data.y, { connection: { url }, prefix }).waitUntilReady()
    console.log('ready')`,
}
/** With this flag, a checkout exports the files that the packed package exports. */
const asPacked = '--conditions=@celeriac/chunks'
const workerFlags = {
  worker: '--import ./tasks.mjs',
  commonjs_worker: '--import ./tasks.cjs',
  child_worker: '--import ./tasks.mjs --pool child',
}

export function writeProject(folder: string, checkout: string): void {
  mkdirSync(join(folder, 'node_modules'), { recursive: true })
  symlinkSync(checkout, join(folder, 'node_modules', 'celeriac'))
  for (const name of ['zod', 'bullmq'])
    symlinkSync(join(checkout, 'node_modules', name), join(folder, 'node_modules', name))
  for (const [name, text] of Object.entries(programs)) writeFileSync(join(folder, name), text)
}

/** Starts BullMQ's worker and each of ours once, in the folder of `writeProject`. */
export async function measureWorkers(
  { checkout, env }: Installation,
  folder: string,
  redisUrl: string,
): Promise<Record<string, number>> {
  const prefix = `bench-${randomUUID()}`
  const broker = new URL(redisUrl)
  broker.searchParams.set('global_keyprefix', `${prefix}:`)
  // Extra certificates slow every Node.js process down, which would lower the ratio.
  const settings = { ...env, BROKER: broker.href, CELERIAC_LOG_LEVEL: 'warn', NODE_EXTRA_CA_CERTS: undefined }
  const redis = new Redis(redisUrl)
  try {
    const peerMs = await measureCpuUntilReady(['bullmq.mjs', redisUrl, prefix], folder, settings)
    const figures: Record<string, number> = { bullmq_cpu_ms: peerMs }
    for (const [name, flags] of Object.entries(workerFlags)) {
      const args = `worker ${flags} -Q celery -c 1 --http-port 0 --json`.split(' ')
      const cpuMs = await measureCpuUntilReady([asPacked, commandOf(checkout), ...args], folder, settings)
      Object.assign(figures, { [`${name}_cpu_ms`]: cpuMs, [`${name}_by_bullmq`]: cpuMs / peerMs })
    }
    return figures
  } finally {
    await deleteKeys(redis, prefix)
    redis.disconnect()
  }
}

/** A worker is ready when it prints its first line. The time includes its threads and children. */
async function measureCpuUntilReady(args: string[], cwd: string, env: Installation['env']): Promise<number> {
  const child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(child, 'exit')
  try {
    const isReady = await Promise.race([once(child.stdout, 'data').then(() => true), ended.then(() => false)])
    if (!isReady || child.pid === undefined) throw new Error(`${args.join(' ')} ended before it was ready`)
    return treeCpuSeconds(child.pid) * 1_000
  } finally {
    child.kill('SIGTERM')
    await ended
  }
}
