/**
 * What a trivial operator costs on each kind of compute platform, from the submission of its run to the run's end, beside
 * the platform's own command. `cold_s` is the first run on a new cluster and worker; `warm_s` is the median of later ones.
 * The `pipeline` cases compare the CPU time of six Spark operators with that of one script.
 *
 *   --only KIND/WORK,…  ray/empty, spark/empty, spark/query, livy/empty, livy/query, spark-connect/query, spark/pipeline,
 *                       spark-connect/pipeline; default: all
 *   --rounds N          warm runs, in turns with the peer; default: 3
 *   --rows N            rows of the pipeline; default: 45000
 *   --side SIDE         runs only one side of the pipeline: celeriac or script
 */
import { cpus } from 'node:os'
import { parseArgs } from 'node:util'
import { sparkEnvironment } from '../../compute/spark-cluster.ts'
import { finalStates } from '../../support/api-client.ts'
import { Platform } from '../../support/platform.ts'
import { rounded } from './figures.ts'
import { measurePipeline, SIDES } from './pipeline.ts'
import { cases, pipelineCases, QUERY, secondsOf, type Subject, type Work } from './subjects.ts'
import { median } from '../src/tasks/report.ts'

const OPERATORS: Readonly<Record<Work, object>> = {
  empty: { algo_name: 'algo_local_pass_through', executor: 'dc' },
  query: { algo_name: 'algo_dc_python', params: { code: `def run(spark, inputs, params):\n  ${QUERY}` } },
}

async function runOperator({ api }: Platform, work: Work): Promise<void> {
  const dag = { operator_list: ['op'], operator_rels: {}, operator_details: { op: OPERATORS[work] } }
  const { id } = await api.submit(JSON.stringify({ name: work, dag }))
  const { state, operators } = await api.waitFor(id, finalStates, 600_000, 100)
  if (state !== 'succeeded') throw new Error(`the operator has failed: ${operators[0]?.error?.message}`)
}

async function measureOverhead(
  platform: Platform,
  work: Work,
  subject: Subject,
  rounds: number,
): Promise<object> {
  const cold = await secondsOf(() => runOperator(platform, work))
  const ours: number[] = []
  const theirs: number[] = []
  for (let round = 1; round <= rounds; round++) {
    console.error(`round ${round} of ${rounds}`)
    ours.push(await secondsOf(() => runOperator(platform, work)))
    theirs.push(await subject.peer.seconds(work))
  }
  const [warm, peer] = [median(ours), median(theirs)]
  return {
    cold_s: rounded(cold),
    warm_s: rounded(warm),
    peer: subject.peer.name,
    peer_s: rounded(peer),
    ratio: rounded(warm / peer),
  }
}

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    rounds: { type: 'string', default: '3' },
    rows: { type: 'string', default: '45000' },
    side: { type: 'string' },
  },
})
const names = [...cases, ...pipelineCases].map(({ kind, work }) => `${kind}/${work}`)
const only = values.only?.split(',') ?? names
const [rounds, rows] = [Number(values.rounds), Number(values.rows)]
const sides = SIDES.filter((side) => side === (values.side ?? side))
const areCounts = [rounds, rows].every((count) => Number.isInteger(count) && count > 0)
if (!only.every((name) => names.includes(name)) || !areCounts || sides.length === 0) {
  console.error(
    `--rounds and --rows take a whole number above 0, --side ${SIDES.join(' or ')}, and --only some of ${names.join(', ')}`,
  )
  process.exit(2)
}
const machine = { cpu: cpus()[0]?.model, cores: cpus().length, node: process.version }

async function report<S extends Subject>(
  { kind, work, start }: { readonly kind: string; readonly work: string; readonly start: () => Promise<S> },
  measure: (platform: Platform, subject: S) => Promise<object>,
): Promise<void> {
  if (!only.includes(`${kind}/${work}`)) return
  console.error(`${kind}/${work}: starting the cluster`)
  const platform = await Platform.create('embedded', { isNew: true })
  let subject: S | undefined
  try {
    subject = await start()
    Object.assign(platform.env, {
      CELERIAC_PLATFORMS: JSON.stringify({ [kind]: subject.platform }),
      CELERIAC_PYTHON: sparkEnvironment().PYSPARK_PYTHON,
      CELERIAC_SPARK_ALLOW: 'python',
    })
    await platform.start({ concurrency: 1 })
    const figures = await measure(platform, subject)
    console.log(JSON.stringify({ name: `compute/${kind}/${work}`, ...figures, rounds, machine }))
  } finally {
    await platform.destroy()
    await subject?.stop()
  }
}

for (const each of cases)
  await report(each, (platform, subject) => measureOverhead(platform, each.work, subject, rounds))
for (const each of pipelineCases)
  await report(each, (platform, subject) => measurePipeline(platform, subject, { rows, rounds, sides }))
