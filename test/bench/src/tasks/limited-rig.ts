import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { Redis } from 'ioredis'
import { limitedApp } from './limited-app.ts'
import { readMarks, type Mark } from './marks.ts'
import { deleteKeys, startRedisWorker } from './on-redis.ts'
import type { PeerProcess } from './peer-process.ts'
import type { Commands } from './subjects.ts'

export interface LimitedOptions {
  readonly redisUrl: string
  readonly commands: Commands
}

/** Redis counts for the whole server, and includes the commands inside scripts. */
export interface RedisCounts {
  readonly commands: number
  /** A call that returns to its queue is pushed on a list. */
  readonly pushes: number
  readonly cpuUs: number
}

export interface LimitedRig extends ReturnType<typeof limitedApp> {
  /** Gives a function that waits for the worker's next mark. */
  readonly startWorker: () => () => Promise<Mark>
  /** Reads `task_limit_waits_total` from the worker. */
  readonly countWaits: () => Promise<number>
  readonly countInRedis: () => Promise<RedisCounts>
}

const sumOf = (text: string, pattern: RegExp): number =>
  [...text.matchAll(pattern)].reduce((sum, [, value]) => sum + Number(value), 0)

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

/** Lends an application and a worker on Redis, under a key prefix that is deleted afterwards. */
export async function withLimitedRig<Result>(
  { redisUrl, commands }: LimitedOptions,
  measure: (rig: LimitedRig) => Promise<Result>,
): Promise<Result> {
  const prefix = `bench-${randomBytes(4).toString('hex')}`
  const url = new URL(redisUrl)
  url.searchParams.set('global_keyprefix', `${prefix}:`)
  const [redis, tasks, port] = [new Redis(redisUrl), limitedApp(url.href), await findFreePort()]
  let worker: PeerProcess | undefined
  try {
    return await measure({
      ...tasks,
      startWorker: () => readMarks((worker = startRedisWorker('limited-app.js', url.href, commands, port))),
      async countWaits() {
        const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
        return sumOf(metrics, /^celeriac_task_limit_waits_total\S* (\S+)$/gm)
      },
      async countInRedis() {
        const info = await redis.info('everything')
        return {
          commands: sumOf(info, /^cmdstat_[^:]+:calls=(\d+)/gm),
          pushes: sumOf(info, /^cmdstat_[lr]push:calls=(\d+)/gm),
          cpuUs: sumOf(info, /^used_cpu_(?:sys|user):([\d.]+)/gm) * 1e6,
        }
      },
    })
  } finally {
    await worker?.stop()
    await tasks.application.stop()
    await deleteKeys(redis, prefix)
    await redis.quit()
  }
}
