/** The generated file and the peers of the training benchmark. Each peer times itself, after its imports. */
import { execFileSync } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { z } from 'zod'

const figuresSchema = z.looseObject({ cpu_s: z.number(), wall_s: z.number() })

function runScript(args: readonly string[], threads = 1, name = 'training_peer.py'): string {
  const script = join(import.meta.dirname, '../../python', name)
  return execFileSync(process.env['CELERIAC_PYTHON'] ?? 'python3', [script, ...args], {
    encoding: 'utf8',
    env: { ...process.env, OMP_NUM_THREADS: String(threads), OPENBLAS_NUM_THREADS: String(threads) },
  })
}

export function writeRows(file: string, rows: number): void {
  console.error(`writing ${rows} rows`)
  runScript(['make', file, String(rows)])
}

/** Runs a peer on one core and on all, and takes its best CPU time and its best wall time. */
function timeAtBest(run: (threads: number) => string): z.output<typeof figuresSchema> {
  const one = figuresSchema.parse(JSON.parse(run(1)))
  const all = figuresSchema.parse(JSON.parse(run(availableParallelism())))
  return { ...one, cpu_s: Math.min(one.cpu_s, all.cpu_s), wall_s: Math.min(one.wall_s, all.wall_s) }
}

export function timePeers(file: string, model: string) {
  console.error('running the peers')
  return {
    pandas: timeAtBest((threads) => runScript(['train', file, model], threads)),
    duckdb: timeAtBest((threads) => runScript(['convert', file, String(threads)])),
  }
}

export const timeVerdicts = (file: string): Record<string, number> =>
  z.record(z.string(), z.number()).parse(JSON.parse(runScript([file], 1, 'verdict_cost.py')))
