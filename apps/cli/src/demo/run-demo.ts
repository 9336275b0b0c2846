/**
 * The demo: the whole platform in this process, one DAG on real data, two models compared, deployed, and asked about a
 * tumour that they have not seen. Every step goes through the HTTP interface, as a user's would.
 */
import type { BodyOf, Client } from '@celeriac/client'
import type { OutputView, RunView } from '@celeriac/contracts'
import { pythonCommand } from '@celeriac/worker'
import { mkdir, readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { z } from 'zod'
import { printJson, type Cli, untilAborted } from '../cli.ts'
import { CliFault } from '../cli-fault.ts'
import { createCheckedClient } from '../client/api-client.ts'
import { processEnv } from '../config.ts'
import { consoleLink } from '../commands/accounts/console.ts'
import { cellText } from '../output/cell-text.ts'
import { findDataset } from '../datasets/provide-credit-default.ts'
import { uploadDataset } from '../datasets/upload-dataset.ts'
import type { Io } from '../io.ts'
import { durationText } from '../output/duration.ts'
import { metricsTable } from '../output/metrics-table.ts'
import { failureLines, runHeadline } from '../output/run-table.ts'
import { renderTable } from '../output/table.ts'
import { startPlatform } from '../services/platform.ts'
import { preparePython } from '../services/prepare-python.ts'
import { processLogger } from '../services/process-logger.ts'
import type { StandaloneConfig } from '../services/standalone-config.ts'
import { watchRun } from '../watch/watch-run.ts'
import type { demoSchema } from '../json-schemas.ts'
import { breastCancerDatasetId, exportBreastCancer } from './breast-cancer.ts'

/** Beside the packages, in the repository and in the image. */
const documentFile = resolve(import.meta.dirname, '../../../../examples/demo.yaml')
const models = ['breast-cancer-logistic-regression', 'breast-cancer-gbdt'] as const
const target = 'diagnosis'

/** Ends with `runFailed` when the run does not succeed. With `json` the narrative goes to standard error. */
export async function runDemo(
  config: StandaloneConfig,
  { io: output, ...cli }: Cli,
  options: { readonly json: boolean },
): Promise<void> {
  const io: Io = options.json ? { ...output, out: (line) => output.err(line) } : output
  io.err(`using ${await preparePython(config.python, io)}`)
  const beganAt = Date.now()
  await mkdir(config.dataDir, { recursive: true })
  const data = join(config.dataDir, 'breast-cancer.csv')
  io.out(io.paint('dim', `starting the whole platform in one process (${config.dataDir}) …`))
  const settings = { ...config, isDemo: true }
  const [platform] = await Promise.all([
    startPlatform(settings, processLogger('demo', config.logLevel)),
    pythonCommand(config).then((python) => exportBreastCancer(data, python)),
  ])
  try {
    io.out(`ready at ${platform.url} after ${durationText(Date.now() - beganAt)}`)
    const client = createCheckedClient(platform.url, platform.token.token)
    await provideDataset(client, data, io)
    const run = await runDocument(client, { ...cli, io })
    if (run.state !== 'succeeded') {
      cli.end('runFailed')
      if (options.json) printJson(output, { run, predictions: [] })
      return
    }
    io.out(`\n${io.paint('bold', 'Evaluation on the held-out 20%')}\n${metricsTable(run, io)}`)
    const predictions = await predictHeldOutRow(client, run)
    if (options.json) printJson(output, { run, predictions: predictions.answers })
    io.out(predictionText(predictions, io))
    io.out(io.paint('dim', `\ndone in ${durationText(Date.now() - beganAt)}`))
    // Whoever watches may want to look around; a script wants its end.
    if (io.isTty && !options.json) {
      const { url } = await consoleLink(client)
      io.out(`see the results in the console: ${url}`)
      io.out('the platform stays up until Ctrl-C')
      await untilAborted(cli.signal())
    }
  } finally {
    await platform.stop()
  }
  io.out(`to see the results in the console:\n  ${celeriacHere()} standalone --data-dir ${config.dataDir}`)
}

/** Who starts us by npx has no `celeriac` on the PATH. */
const celeriacHere = (): string => (processEnv()['npm_command'] === 'exec' ? 'npx celeriac' : 'celeriac')

async function provideDataset(client: Client, file: string, io: Io): Promise<void> {
  const present = await findDataset(client, breastCancerDatasetId)
  const dataset =
    present ?? (await uploadDataset(client, file, { id: breastCancerDatasetId, name: 'breast-cancer' }, io))
  io.out(
    `data set ${dataset.id} "${dataset.name}": ${dataset.rows ?? '?'} rows, ${dataset.columns.length} columns`,
  )
}

async function runDocument(client: Client, { io, signal }: Cli): Promise<RunView> {
  const submitted = await client.submitRun(await readFile(documentFile, 'utf8'))
  io.out(`run ${submitted.id}: ${submitted.operator_count} operators\n`)
  // Lines rather than a screen: what was printed stays to be read.
  const run = await watchRun(client, submitted.id, io, { mode: 'lines', signal: signal() })
  io.out(`\n${runHeadline(run, Date.now(), io)}`)
  for (const line of failureLines(run, io)) io.out(line)
  return run
}

type HeldOutAnswer = z.output<typeof demoSchema>['predictions'][number]

interface HeldOutPredictions {
  readonly row: Readonly<Record<string, unknown>>
  readonly answers: readonly HeldOutAnswer[]
}

/** Takes the first row of the test half as it was read, unscaled: a deployed model brings its own preparation along. */
async function predictHeldOutRow(client: Client, run: RunView): Promise<HeldOutPredictions> {
  const output = await client.getOutput(run.id, 'split', 1)
  const { [target]: truth, ...row } = firstRow(output)
  const answers = await Promise.all(
    models.map(async (name): Promise<HeldOutAnswer> => {
      const beganAt = performance.now()
      const options = { headers: { 'x-request-timeout': '30' }, timeoutMs: 40_000 }
      const { model, predictions } = await client.predict(
        name,
        { rows: [row] } as BodyOf<'predict'>,
        {},
        options,
      )
      const { predict_result: prediction, predict_probability: probability } = predictions[0] ?? {}
      return {
        model: model.name,
        version: model.version,
        prediction,
        probability: typeof probability === 'number' ? probability : null,
        truth,
        took_ms: performance.now() - beganAt,
      }
    }),
  )
  return { row, answers }
}

function predictionText({ row, answers }: HeldOutPredictions, io: Io): string {
  const table = renderTable<HeldOutAnswer>(
    [
      { title: 'model', value: ({ model, version }) => `${model} v${version}`, shrinksTo: 16 },
      { title: 'prediction', value: ({ prediction }) => cellText(prediction) },
      {
        title: 'P(malignant)',
        align: 'right',
        value: ({ probability }) => (probability === null ? '' : probability.toFixed(6)),
      },
      { title: 'truth', value: ({ truth }) => String(truth) },
      { title: 'took', align: 'right', value: ({ took_ms: tookMs }) => `${tookMs.toFixed(1)} ms` },
    ],
    answers,
    io,
  )
  const facts = Object.entries(row)
    .slice(0, 3)
    .map(([name, value]) => `${name} ${String(value)}`)
  const title = io.paint('bold', 'Prediction for a row that no model has seen')
  return `\n${title}\n${facts.join(', ')}, …\n${table}`
}

function firstRow({ preview }: OutputView): Record<string, unknown> {
  const row = preview?.rows[0]
  if (preview === null || row === undefined) throw new CliFault('internal', 'the test rows have no preview')
  return Object.fromEntries(preview.columns.map((name, index) => [name, row[index]]))
}
