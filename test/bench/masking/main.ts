/**
 * The benchmark of masking: `npm run bench masking [options]`. A Python operator prints lines of 100 bytes, and
 * the worker's executor writes them to a log on disk, with and without masking. The worker knows 30 secrets, and one line
 * in 1,000 holds one. Each JSON line has the CPU seconds of the worker and Python together.
 *
 *   --megabytes 50,500   the sizes of the log
 *   --rounds 3
 */
import { createLocalExecutor } from '@celeriac/executors'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { createHash, randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { createArtifactLogs } from '../../../apps/worker/src/artifact-logs.ts'
import { readConnection } from '../../../apps/worker/src/connections/connection-url.ts'
import { withMasking } from '../../../apps/worker/src/connections/with-masking.ts'
import { pythonCommand } from '../../../apps/worker/src/python-command.ts'
import { exponentOf } from '../src/exponent.ts'
import { median } from '../src/tasks/report.ts'

const { values } = parseArgs({
  options: { megabytes: { type: 'string', default: '50,500' }, rounds: { type: 'string', default: '3' } },
})
const sizes = z.array(z.coerce.number().int().min(1)).parse(values.megabytes.split(','))
const rounds = z.coerce.number().int().min(1).parse(values.rounds)

const makeKey = (seed: number): string => createHash('sha256').update(String(seed)).digest('base64url')
// A short password is searched in another way.
const passwords = ['guest', ...Array.from({ length: 29 }, (_, seed) => makeKey(seed))]
const connections = Object.fromEntries(
  passwords.map((password, index) => [
    `db${index}`,
    readConnection({ url: `postgres://app:${password}@db/shop` }),
  ]),
)
const code = `import time
def run(inputs, params, ctx):
    started = time.process_time()
    for row in range(params["lines"]):
        said = "${makeKey(0)}" if row % 1000 == 0 else "https://shop.example/orders?page=2" if row % 10 == 0 else ""
        print(f"INFO loader: read row {row} of the table orders {said}".ljust(99, "."))
    ctx.value("cpu_s", time.process_time() - started)
`

const python = await pythonCommand({ python: process.env['CELERIAC_PYTHON'] ?? null, algorithmsDir: null })
const logs = { lineBytes: 16_384, attemptBytes: 2 ** 40, linesPerSecond: 1e9, burstLines: 1e9 }
const createExecutor = () =>
  createLocalExecutor({ python, poolSize: 1, logger: silentLogger(), clock: systemClock, limits: { logs } })
const executors = { plain: createExecutor(), masked: withMasking(createExecutor(), connections) }

async function measureCpuS(subject: keyof typeof executors, megabytes: number): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
  const artifactRoot = pathToFileURL(folder).href
  const lines = megabytes * 10_000
  const attempt = {
    attemptId: randomUUID(),
    runId: randomUUID(),
    operatorId: 'print',
    attempt: 1,
    algoName: 'algo_local_python',
    params: { code, outputs: [], params: { lines } },
    inputs: {},
    outputPrefix: `${artifactRoot}/outputs`,
    artifactRoot,
    datasets: {},
    softTimeLimitS: null,
    timeLimitS: null,
  }
  const sink = createArtifactLogs(silentLogger())
  let masks = 0
  try {
    const before = process.cpuUsage()
    const outcome = await executors[subject].run(attempt, {
      onStarted: () => undefined,
      onProgress: () => undefined,
      onLog: (batch) => {
        for (const { text } of batch) if (text.includes('***')) masks += 1
        sink.append(attempt, batch)
      },
    }).outcome
    await sink.close(attempt)
    const { user, system } = process.cpuUsage(before)
    if (outcome.status !== 'succeeded') throw new Error(`the operator failed: ${JSON.stringify(outcome)}`)
    if (masks !== (subject === 'masked' ? lines / 1_000 : 0)) throw new Error(`${masks} lines were masked`)
    return (user + system) / 1e6 + z.number().parse(outcome.result.values?.['cpu_s'])
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const roundMedian = (samples: readonly number[]): number => Number(median(samples).toFixed(2))

try {
  for (const subject of ['plain', 'masked'] as const) {
    await executors[subject].start()
    await measureCpuS(subject, 2)
  }
  const points = []
  for (const megabytes of sizes) {
    const samples = []
    for (let round = 0; round < rounds; round += 1)
      samples.push({
        plain: await measureCpuS('plain', megabytes),
        masked: await measureCpuS('masked', megabytes),
      })
    const figures = {
      plain_cpu_s: roundMedian(samples.map(({ plain }) => plain)),
      masked_cpu_s: roundMedian(samples.map(({ masked }) => masked)),
      ratio: roundMedian(samples.map(({ plain, masked }) => masked / plain)),
    }
    points.push({ size: megabytes, cost: figures.masked_cpu_s })
    console.log(JSON.stringify({ bench: 'masking', megabytes, rounds, ...figures, load: loadavg()[0] }))
  }
  console.log(JSON.stringify({ bench: 'masking/growth', exponent: exponentOf(points) }))
} finally {
  await Promise.all([executors.plain.stop(), executors.masked.stop()])
}
