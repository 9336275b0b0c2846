/** The CPU time of six Spark operators, against that of one PySpark script which does the same on the same cluster. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { dataSet } from '@celeriac/testkit'
import { finalStates } from '../../support/api-client.ts'
import type { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'
import { until } from '../../support/until.ts'
import { CpuMeter } from './cpu-meter.ts'
import { rounded } from './figures.ts'
import type { SparkSubject } from './subjects.ts'
import { median } from '../src/tasks/report.ts'

export const SIDES = ['celeriac', 'script'] as const
export type Side = (typeof SIDES)[number]

export interface PipelineOptions {
  readonly rows: number
  readonly rounds: number
  readonly sides: readonly Side[]
}

/** Both solvers stop at the same tolerance, but take the features in another order. */
const AUC_TOLERANCE = 1e-4
const SCRIPT = join(root, 'test', 'bench', 'python', 'spark_pipeline.py')

const edge = (target: string, port = 0) => ({ target, source_index: 0, target_index: port })
const OPERATORS = {
  read: { algo_name: 'algo_dc_read_file', params: { data_id: 40 } },
  fill: { algo_name: 'algo_dc_fill_missing', params: { columns: ['LIMIT_BAL', 'AGE'], strategy: 'median' } },
  encode: { algo_name: 'algo_dc_one_hot' },
  train: { algo_name: 'algo_dc_model_2c_l', params: { y_col: 'defaults', solver: 'lbfgs' } },
  predict: { algo_name: 'algo_dc_model_predict' },
  evaluate: { algo_name: 'algo_dc_model_2c_eval', params: { y_col: 'defaults' } },
}
const DAG = {
  operator_list: Object.keys(OPERATORS),
  operator_details: OPERATORS,
  operator_rels: {
    read: [edge('fill')],
    fill: [edge('encode')],
    encode: [edge('train'), edge('predict')],
    train: [edge('predict', 1)],
    predict: [edge('evaluate')],
  },
}

/** The credit data, repeated up to `rows` rows, with its three codes as text and with gaps in two columns. */
async function writeData(file: string, rows: number): Promise<void> {
  const [header = '', ...records] = (await readFile(dataSet('UCI_Credit_Card'), 'utf8')).trim().split(/\r?\n/)
  const lines = Array.from({ length: rows }, (_, row) => {
    const [, limit, sex, education, marriage, age, ...rest] = records[row % records.length]!.split(',')
    const codes = [sex, education, marriage].map((code) => `c${code}`)
    return [row % 17 ? limit : '', ...codes, row % 11 ? age : '', ...rest].join(',')
  })
  await writeFile(file, [[...header.split(',').slice(1, -1), 'defaults'].join(','), ...lines, ''].join('\n'))
}

async function runOperators({ api }: Platform): Promise<number> {
  const { id } = await api.submit(JSON.stringify({ name: 'pipeline', dag: DAG }))
  // Each request costs the scheduler CPU time, so they are rare.
  const readEnded = async () => {
    const run = await api.run(id)
    if (!finalStates.some((state) => state === run.state)) throw new Error(`the run is still ${run.state}`)
    return run
  }
  const { operators } = await until(readEnded, { intervalMs: 2_000, timeoutMs: 3_600_000 })
  const auc = operators.find((operator) => operator.id === 'evaluate')?.metrics['auc']
  if (typeof auc === 'number') return auc
  throw new Error(`the pipeline has failed: ${operators.find(({ error }) => error)?.error?.message}`)
}

export async function measurePipeline(
  platform: Platform,
  subject: SparkSubject,
  { rows, rounds, sides }: PipelineOptions,
): Promise<object> {
  const file = join(platform.scratchDir, 'credit.csv')
  await writeData(file, rows)
  await platform.api.uploadFile('id=40&name=credit', file)
  const run = {
    celeriac: () => runOperators(platform),
    script: async () => Number(/^auc: (\S+)$/m.exec(await subject.runScript(SCRIPT, file))?.[1]),
  }
  const taken: { side: Side; cpuS: number; auc: number; applications: number }[] = []
  const meter = new CpuMeter()
  try {
    // Round 0 warms the server of Spark Connect, and is not counted.
    for (let round = subject.staysWarm ? 0 : 1; round <= rounds; round++)
      for (const side of sides) {
        const before = await subject.countApplications()
        const { value: auc, cpuS } = await meter.measure(async () => {
          const found = await run[side]()
          await subject.untilIdle()
          return found
        })
        const applications = (await subject.countApplications()) - before
        console.error(`round ${round} of ${rounds}, ${side}: ${rounded(cpuS)} s of CPU, AUC ${auc}`)
        if (round > 0) taken.push({ side, cpuS, auc, applications })
      }
  } finally {
    meter.stop()
  }
  const aucs = taken.map(({ auc }) => auc)
  if (!(Math.max(...aucs) - Math.min(...aucs) <= AUC_TOLERANCE))
    throw new Error(`the AUCs differ: ${aucs.join(', ')}`)
  const summarise = (side: Side) => {
    const own = taken.filter((each) => each.side === side)
    const applications = Math.max(...own.map((each) => each.applications))
    return { cpu_s: rounded(median(own.map(({ cpuS }) => cpuS))), auc: own[0]?.auc, applications }
  }
  return {
    rows,
    ...Object.fromEntries(sides.map((side) => [side, summarise(side)])),
    ...(sides.length > 1 && { ratio: rounded(summarise('celeriac').cpu_s / summarise('script').cpu_s) }),
  }
}
