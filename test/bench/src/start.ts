/**
 * The benchmark of starts: `npm run bench start [-- options]`. It prints one JSON line for each checkout: the time of
 * `celeriac runs` beside `node -e 0`, the time until `celeriac standalone` is ready and has finished a run, and its idle
 * memory in MiB. It also has the CPU time until a task worker is ready, beside BullMQ's. With two checkouts, they take
 * turns, and a third line has the medians of each turn's ratios.
 * `PYTHONDONTWRITEBYTECODE` makes Python compile Celeriac's modules at every start; unset it to measure a usual installation.
 *
 *   --checkout PATH   another built checkout
 *   --only PART       `platform`, `workers`, or `model` for training and predicting on iris with nothing running
 *   --rounds 5        starts of each worker, and of the platform on an existing data directory
 *   --calls 20        of `celeriac runs`
 *   --idle 20         seconds to wait before memory is read
 */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { z } from 'zod'
import { measureFirstModel } from './start/first-model.ts'
import { commandOf, withPlatform, type Installation, type StartedPlatform } from './start/platform.ts'
import { measureWorkers, writeProject } from './start/task-workers.ts'
import { median } from './tasks/report.ts'

const { values } = parseArgs({
  options: {
    checkout: { type: 'string' },
    only: { type: 'string' },
    rounds: { type: 'string', default: '5' },
    calls: { type: 'string', default: '20' },
    idle: { type: 'string', default: '20' },
  },
})
const count = z.coerce.number().int().min(1)
const part = z.enum(['platform', 'workers', 'model']).optional()
const { only, rounds, calls, idle } = z
  .object({ only: part, rounds: count, calls: count, idle: count })
  .parse(values)

interface Side extends Installation {
  readonly project: string
  readonly samples: Record<string, number[]>
}

function record({ samples }: Side, figures: Readonly<Record<string, number>>): void {
  for (const [name, value] of Object.entries(figures)) (samples[name] ??= []).push(value)
}

async function recordMemory(side: Side, platform: StartedPlatform, prefix: string): Promise<void> {
  await sleep(idle * 1_000)
  const { pss, anonymous } = platform.measureMemory()
  record(side, { [`${prefix}_pss_mib`]: pss, [`${prefix}_anonymous_mib`]: anonymous })
}

async function timeNode(env: Side['env'], args: readonly string[]): Promise<number> {
  const startedAt = performance.now()
  await promisify(execFile)(process.execPath, args, { env })
  return performance.now() - startedAt
}

/** Extra certificates slow every Node.js process down, which lowers the ratio. The `plain` figures go without them. */
async function recordCommand(side: Side, { url }: StartedPlatform): Promise<void> {
  const environments = { '': side.env, plain_: { ...side.env, NODE_EXTRA_CA_CERTS: undefined } }
  for (let call = 0; call <= calls; call++)
    for (const [prefix, env] of Object.entries(environments)) {
      const bare = await timeNode(env, ['-e', '0'])
      const runs = await timeNode(env, [commandOf(side.checkout), 'runs', '--server', url])
      // The first call may fill a code cache.
      if (call === 0) continue
      record(side, {
        [`${prefix}node_ms`]: bare,
        [`${prefix}runs_ms`]: runs,
        [`${prefix}runs_by_node`]: runs / bare,
      })
    }
}

async function recordWorkers(sides: readonly Side[]): Promise<void> {
  // oxlint-disable-next-line node/no-process-env -- the configuration of this program
  const redisUrl = z.string().parse(process.env['TEST_REDIS_URL'])
  for (const side of sides) writeProject(side.project, side.checkout)
  for (let round = 1; round <= rounds; round++)
    for (const side of round % 2 === 1 ? sides : sides.toReversed())
      record(side, await measureWorkers(side, side.project, redisUrl))
}

async function recordPlatform(sides: readonly Side[]): Promise<void> {
  for (const side of sides)
    await withPlatform(side, async (platform) => {
      record(side, { first_ready_ms: platform.readyMs })
      await recordMemory(side, platform, 'first_idle')
      await platform.finishRun({ isFirst: true })
    })
  for (let round = 1; round <= rounds; round++) {
    console.error(`round ${round}`)
    for (const side of round % 2 === 1 ? sides : sides.toReversed())
      await withPlatform(side, async ({ readyMs, readyCpuMs, finishRun }) => {
        const finishedMs = await finishRun({ isFirst: false })
        record(side, { ready_ms: readyMs, ready_cpu_ms: readyCpuMs, run_finished_ms: finishedMs })
      })
  }
  for (const side of sides)
    await withPlatform(side, async (platform) => {
      await recordMemory(side, platform, 'idle')
      await recordCommand(side, platform)
    })
}

function print(subject: string, samples: Side['samples']): void {
  const figures = Object.fromEntries(
    Object.entries(samples).map(([name, each]) => [name, Number(median(each).toFixed(2))]),
  )
  console.log(JSON.stringify({ bench: 'start', subject, ...figures, load: loadavg()[0] }))
}

const directory = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
const createSide = (checkout: string, name: string): Side => ({
  checkout: resolve(checkout),
  env: { ...process.env, CELERIAC_DATA_DIR: join(directory, name), CELERIAC_API_TOKEN: randomUUID() },
  project: join(directory, `${name}-project`),
  samples: {},
})
try {
  const own = createSide(join(import.meta.dirname, '../../..'), 'own')
  const other = values.checkout === undefined ? null : createSide(values.checkout, 'other')
  const sides = other === null ? [own] : [own, other]
  if ((only ?? 'workers') === 'workers') await recordWorkers(sides)
  if ((only ?? 'platform') === 'platform') await recordPlatform(sides)
  // The other checkout may not have these commands.
  if ((only ?? 'model') === 'model')
    for (let round = 1; round <= rounds; round++) record(own, measureFirstModel(own, directory))
  print('this', own.samples)
  if (other !== null) {
    print('other', other.samples)
    const ratios = Object.entries(own.samples).map(
      ([name, each]) =>
        [name, each.map((value, turn) => value / (other.samples[name]?.[turn] ?? NaN))] as const,
    )
    print('this_by_other', Object.fromEntries(ratios))
  }
} finally {
  rmSync(directory, { recursive: true, force: true })
}
