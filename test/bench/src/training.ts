/**
 * The training benchmark: `node scripts/bench.mjs training [options]`. A CSV file of 10 columns is uploaded to the
 * embedded platform, then split, prepared, trained on, evaluated and deployed. One JSON line has the processor time and the
 * peak memory of the largest process, beside pandas and scikit-learn in one process.
 *
 *   --rows 5000000      of the file
 *   --model lbfgs       lbfgs or liblinear: logistic regression after filling, encoding and scaling; boosting: on the raw columns
 *   --command PATH      apps/cli/bin/celeriac.mjs of another built checkout, which is measured instead of this one
 *   --no-peer           leaves out pandas and scikit-learn
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, openAsBlob, rmSync, statSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { withStandalone, type Standalone } from './standalone.ts'
import { peaksMib, treeCpuSeconds } from './training/tree-usage.ts'

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '5000000' },
    model: { type: 'string', default: 'lbfgs' },
    command: { type: 'string' },
    'no-peer': { type: 'boolean', default: false },
  },
})
const rows = z.coerce.number().int().min(100).parse(values.rows)
const model = z.enum(['liblinear', 'lbfgs', 'boosting']).parse(values.model)

const trainer =
  model === 'boosting'
    ? { algorithm: 'algo_local_model_hist_gbdt', transforms: [] }
    : {
        algorithm: 'algo_local_model_2c_l',
        params: { solver: model },
        transforms: ['fill_missing', 'label_encode', 'standardize'],
      }
const request = { ...trainer, dataset: 1, target: 'label', split: 0.2, deploy: { name: 'bench' } }

const taskSchema = z.object({
  state: z.string(),
  error: z.unknown().optional(),
  result: z.object({ metrics: z.object({ auc: z.number() }) }).nullish(),
})

const rounded = (value: number): number => Number(value.toFixed(2))

function runPeer(...args: readonly string[]): string {
  const script = join(import.meta.dirname, '../python/training_peer.py')
  return execFileSync(process.env['CELERIAC_PYTHON'] ?? 'python3', [script, ...args], {
    encoding: 'utf8',
    // The platform's Python processes have one thread each, and waiting threads would count as work.
    env: { ...process.env, OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' },
  })
}

async function train({ pid, get, post }: Standalone) {
  const accepted = await post('/api/v1/train', JSON.stringify(request), 'application/json')
  const { task_id: id } = z.object({ task_id: z.string() }).parse(accepted)
  let pythonMib = 0
  for (;;) {
    await sleep(1_000)
    const { state, result, error } = taskSchema.parse(await get(`/api/v1/tasks/${id}`))
    // A process that the pool replaces takes its mark with it, so the marks are read all along.
    pythonMib = Math.max(pythonMib, peaksMib(pid).descendant)
    if (state === 'SUCCESS') return { auc: result?.metrics.auc, pythonMib }
    if (state === 'FAILURE' || state === 'REVOKED')
      throw new Error(`the training failed: ${JSON.stringify(error)}`)
  }
}

/** The processor time so far, once the platform has finished what it does in the background. */
async function settledCpuSeconds(pid: number): Promise<number> {
  for (;;) {
    const before = treeCpuSeconds(pid)
    await sleep(2_000)
    const now = treeCpuSeconds(pid)
    if (now - before < 0.15) return now
  }
}

async function measure(platform: Standalone, file: string) {
  const started = await settledCpuSeconds(platform.pid)
  console.error('uploading')
  await platform.post('/api/v1/datasets?id=1&name=bench', await openAsBlob(file), 'text/csv')
  const uploaded = await settledCpuSeconds(platform.pid)
  console.error('training')
  const { auc, pythonMib } = await train(platform)
  const nodeMib = peaksMib(platform.pid).root
  const fileMib = statSync(file).size / 2 ** 20
  return {
    file_mib: rounded(fileMib),
    upload_cpu_s: rounded(uploaded - started),
    training_cpu_s: rounded(treeCpuSeconds(platform.pid) - uploaded),
    node_peak_mib: nodeMib,
    python_peak_mib: pythonMib,
    peak_by_file: rounded(Math.max(nodeMib, pythonMib) / fileMib),
    auc,
  }
}

const directory = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
try {
  const file = join(directory, 'rows.csv')
  console.error(`writing ${rows} rows`)
  runPeer('make', file, String(rows))
  const figures = await withStandalone((platform) => measure(platform, file), values.command)
  const peer: unknown = values['no-peer'] ? null : JSON.parse(runPeer('train', file, model))
  console.log(JSON.stringify({ bench: 'training', rows, model, ...figures, peer, load: loadavg()[0] }))
} finally {
  rmSync(directory, { recursive: true, force: true })
}
