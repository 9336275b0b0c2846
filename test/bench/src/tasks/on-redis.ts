/**
 * Celeriac and BullMQ on the same Redis: one worker process, the same concurrency, no-op tasks, and nothing kept of a
 * finished task. Drain and flow mean the same as in `throughput.ts`.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Queue } from 'bullmq'
import { Redis } from 'ioredis'
import { readMarks } from './marks.ts'
import { PeerProcess } from './peer-process.ts'
import { redisApp } from './redis-app.ts'
import type { Commands } from './subjects.ts'
import { publishInBatches, type Throughput } from './throughput.ts'

export const redisSubjectNames = ['celeriac', 'bullmq'] as const
export type RedisSubjectName = (typeof redisSubjectNames)[number]

export interface RedisThroughput extends Throughput {
  /** The worker's CPU time per drained task. */
  readonly cpuUs: number
}

interface Subject {
  readonly publish: (count: number) => Promise<unknown>
  readonly publishMark: () => Promise<unknown>
  readonly startWorker: () => PeerProcess
  readonly countLeft: (redis: Redis) => Promise<number>
  readonly close: () => Promise<void>
}

const concurrency = '64'

export function startRedisWorker(
  module: string,
  broker: string,
  { nodeOptions, dataDir }: Commands,
  port = 0,
): PeerProcess {
  const cli = join(import.meta.dirname, '../../../../apps/cli/bin/celeriac.mjs')
  const tasks = ['--import', join(import.meta.dirname, module), '-Q', 'celery', '-c', concurrency]
  const settings = ['--http-port', String(port), '--data-dir', dataDir]
  return new PeerProcess(
    'celeriac',
    [process.execPath, ...nodeOptions, cli, 'worker', ...tasks, ...settings],
    {
      BENCH_REDIS_BROKER: broker,
      CELERIAC_LOG_LEVEL: 'warn',
    },
  )
}

export async function deleteKeys(redis: Redis, prefix: string): Promise<void> {
  for await (const keys of redis.scanStream({ match: `${prefix}:*`, count: 1_000 }) as AsyncIterable<
    string[]
  >)
    if (keys.length > 0) await redis.unlink(keys)
}

function openCeleriac(redisUrl: string, prefix: string, commands: Commands): Subject {
  const url = new URL(redisUrl)
  url.searchParams.set('global_keyprefix', `${prefix}:`)
  const { application, noop, mark } = redisApp(url.href)
  return {
    publish: (count) => application.applyMany(Array.from({ length: count }, () => noop.s())),
    publishMark: () => mark.delay(),
    startWorker: () => startRedisWorker('redis-app.js', url.href, commands),
    countLeft: async (redis) =>
      (await redis.llen(`${prefix}:celery`)) + (await redis.hlen(`${prefix}:unacked`)),
    close: () => application.stop(),
  }
}

function openBullmq(url: string, prefix: string): Subject {
  const queue = new Queue('bench', {
    connection: { url },
    prefix,
    defaultJobOptions: { removeOnComplete: true },
  })
  const program = join(import.meta.dirname, 'bullmq-worker.js')
  return {
    publish: (count) => queue.addBulk(Array.from({ length: count }, () => ({ name: 'noop', data: {} }))),
    publishMark: () => queue.add('mark', {}),
    startWorker: () => new PeerProcess('bullmq', [process.execPath, program, url, prefix, concurrency]),
    countLeft: () => queue.getJobCountByTypes('waiting', 'active', 'failed'),
    close: () => queue.close(),
  }
}

export async function measureOnRedis(
  name: RedisSubjectName,
  {
    redisUrl,
    commands,
    tasks,
  }: { readonly redisUrl: string; readonly commands: Commands; readonly tasks: number },
): Promise<RedisThroughput> {
  const prefix = `bench-${randomBytes(4).toString('hex')}`
  const redis = new Redis(redisUrl)
  const subject =
    name === 'celeriac' ? openCeleriac(redisUrl, prefix, commands) : openBullmq(redisUrl, prefix)
  try {
    const found = await measure(subject, tasks)
    const left = await subject.countLeft(redis)
    if (left > 0) throw new Error(`${name}: ${left} tasks were not acknowledged`)
    return found
  } finally {
    await subject.close()
    await deleteKeys(redis, prefix)
    await redis.quit()
  }
}

async function measure(subject: Subject, tasks: number): Promise<RedisThroughput> {
  const publish = async (count: number): Promise<void> => {
    await publishInBatches(count, subject.publish)
    await subject.publishMark()
  }
  const warmUp = Math.ceil(tasks / 5)
  await publish(warmUp)
  await publish(tasks)
  const worker = subject.startWorker()
  const nextMark = readMarks(worker)
  try {
    const [first, last] = [await nextMark(), await nextMark()]
    await publish(warmUp)
    await nextMark()
    const flowStartedAt = Date.now()
    await publish(tasks)
    const flowEnd = await nextMark()
    return {
      drain: (tasks * 1_000) / (last.atMs - first.atMs),
      flow: (tasks * 1_000) / (flowEnd.atMs - flowStartedAt),
      cpuUs: (last.cpuUs - first.cpuUs) / tasks,
    }
  } finally {
    await worker.stop()
  }
}
