import type { BodyOf, Client } from '@celeriac/client'
import { trainTransforms, type SubmittedTaskView, type TaskView } from '@celeriac/contracts/http'
import { decodeExact, parseExact, stringifyDecoded } from '@celeriac/core'
import { Option } from 'commander'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../cli.ts'
import { usageFault } from '../cli-fault.ts'
import { connect } from '../client/connect.ts'
import { defineClientCommand } from '../define-command.ts'
import { heldVersionLines } from '../output/backfill-lines.ts'
import { problemLines } from '../output/problem-lines.ts'
import { endLines, taskLines } from '../output/task-lines.ts'
import { collect } from '../setting-options.ts'
import { followRun } from '../watch/watch-run.ts'
import { refuseExisting, shellWord, writeNewFile } from './new-file.ts'
import { probability, wholeNumber } from './options.ts'

interface TrainFlags extends RemoteFlags {
  readonly algorithm: string
  readonly dataset: number
  readonly target?: string
  readonly feature?: readonly string[]
  readonly param?: readonly string[]
  readonly transform?: readonly string[]
  readonly split?: string
  readonly groupCol?: string
  readonly timeCol?: string
  readonly evaluate?: boolean
  readonly deploy?: string
  readonly alias?: string
  readonly threshold?: number
  readonly save?: string
  readonly name?: string
  readonly idempotencyKey?: string
  readonly watch?: boolean
}

export const trainCommand: AddCommands = (program, cli) => {
  defineClientCommand(program, 'train', { group: 'Data and models', json: 'submittedTask' })
    .description('train an algorithm on a data set: split, preprocess, fit, evaluate, deploy')
    .examples(
      'celeriac train --algorithm gbdt --dataset 569 --target diagnosis --split 0.2 --watch',
      'celeriac train --algorithm kmeans --dataset 4 -p n_clusters=3 --deploy iris --alias champion',
    )
    .jsonWith('--watch', 'task', 'The finished task.')
    .requiredOption('--algorithm <name>', 'training algorithm; celeriac algorithms lists them')
    .requiredOption('--dataset <id>', 'id of the data set', wholeNumber)
    .option('--target <column>', 'target column to predict')
    .option('--feature <column>', 'feature column; repeatable (default: all other columns)', collect)
    .option('-p, --param <name=value>', 'algorithm parameter, with a JSON or text value', collect)
    .addOption(
      new Option(
        '--transform <step>',
        'a transform before training; repeatable. By default, transforms are chosen by column type if the algorithm needs them; auto always chooses them',
      )
        .choices(['auto', 'none', ...trainTransforms])
        .argParser(collect),
    )
    .option('--split <share>', 'rows to hold out: a fraction (0.2), or column%modulus (ID%5)')
    .option('--group-col <column>', 'hold out whole groups, such as customers; the column is never a feature')
    .option('--time-col <column>', 'hold out the latest rows by this column of dates or numbers')
    .option('--evaluate', 'evaluate the model even if no rows are held out')
    .option('--no-evaluate', 'skip evaluation')
    .option('--deploy <model>', 'register the model under this name')
    .option('--alias <alias>', 'alias of the new version (default: candidate)')
    .option(
      '--threshold <probability>',
      'the new version predicts the positive class at or above this',
      probability,
    )
    .option('--name <name>', 'the DAG is called train-<name>')
    .option('--save <file>', 'write the DAG to this new file instead of printing it')
    .option('--idempotency-key <key>', 'submitting again with the same key starts nothing new')
    .option('-w, --watch', 'follow the training until it finishes; exit code 1 unless it succeeds')
    .action(async (flags: TrainFlags) => {
      const body = trainBody(flags)
      if (flags.save !== undefined) refuseExisting(flags.save)
      const client = await connect(flags)
      const task = await client.train(body as BodyOf<'train'>, {
        idempotencyKey: flags.idempotencyKey,
        stringify: stringifyDecoded,
      })
      await showSubmitted(client, task, cli, flags, () => handOverDag(task, flags, cli))
    })
}

async function handOverDag(task: SubmittedTaskView, { save, json }: TrainFlags, { io }: Cli): Promise<void> {
  const { dag_source: source } = task
  if (source === undefined) {
    io.err(`the server sent no DAG; get it with: celeriac dags show ${shellWord(task.dag_name)} --source`)
    return
  }
  if (save !== undefined) await writeNewFile(save, source)
  if (json === true) return
  if (save !== undefined) io.out(`saved the DAG; edit it, then run: celeriac run ${shellWord(save)} --watch`)
  else
    for (const line of [
      '',
      '# The generated DAG; use --save FILE to keep it for celeriac run.',
      ...source.split('\n'),
    ])
      io.out(line)
}

function transformsOf(steps: readonly string[]): 'auto' | readonly string[] {
  const whole = steps.find((step) => step === 'auto' || step === 'none')
  if (whole === undefined) return steps
  if (steps.length > 1) throw usageFault(`--transform ${whole} cannot be combined with other steps`)
  return whole === 'auto' ? whole : []
}

function trainBody(flags: TrainFlags): object {
  const { algorithm, dataset, target, feature: features, transform, evaluate, name } = flags
  if (flags.alias !== undefined && flags.deploy === undefined) throw usageFault('--alias requires --deploy')
  if (flags.threshold !== undefined && flags.deploy === undefined)
    throw usageFault('--threshold requires --deploy')
  const alias = flags.alias === undefined ? {} : { alias: flags.alias }
  return {
    algorithm,
    dataset,
    target,
    features,
    transforms: transform === undefined ? undefined : transformsOf(transform),
    evaluate,
    name,
    params: Object.fromEntries((flags.param ?? []).map(paramOf)),
    split: flags.split === undefined ? undefined : splitOf(flags.split),
    group_col: flags.groupCol,
    time_col: flags.timeCol,
    deploy:
      flags.deploy === undefined ? undefined : { name: flags.deploy, ...alias, threshold: flags.threshold },
  }
}

/** `max_depth=3` is a number, `penalty=l1` a text, `features=["a"]` a list. */
function paramOf(text: string): [string, unknown] {
  const end = text.indexOf('=')
  if (end < 1) throw usageFault(`--param is not name=value: ${text.slice(0, 100)}`)
  const value = text.slice(end + 1)
  try {
    return [text.slice(0, end), decodeExact(parseExact(value))]
  } catch {
    return [text.slice(0, end), value]
  }
}

function splitOf(text: string): number | { column: string; modulus: number } {
  const share = Number(text)
  if (text.trim() !== '' && Number.isFinite(share)) return share
  const [, column, modulus] = /^(.+)%(\d+)$/.exec(text) ?? []
  if (column !== undefined) return { column, modulus: Number(modulus) }
  throw usageFault(`--split must be a fraction or column%modulus: ${text.slice(0, 100)}`)
}

/** What became of a submission; with `watch` what became of the task, whole. */
export async function showSubmitted(
  client: Client,
  task: SubmittedTaskView,
  cli: Cli,
  flags: RemoteFlags & { readonly watch?: boolean },
  afterHeadline?: () => Promise<void>,
): Promise<TaskView | null> {
  const { io } = cli
  if (flags.json !== true) {
    for (const line of problemLines(task.warnings, '', io)) io.err(line)
    const model = task.model === null ? '' : `, with ${task.model.name} v${task.model.version}`
    io.out(`task ${task.task_id}: run of ${task.dag_name} v${task.dag_version}${model}`)
  }
  await afterHeadline?.()
  if (flags.watch !== true) {
    printResult(io, flags, task, () => `follow it with: celeriac task watch ${task.task_id}`)
    return null
  }
  return followTask(client, task.task_id, cli, flags)
}

/** Follows a task that is a run to its end, shows its result, and makes that the command's exit code. */
export async function followTask(
  client: Client,
  taskId: string,
  cli: Cli,
  flags: RemoteFlags,
): Promise<TaskView> {
  const { io } = cli
  const run = await followRun(client, taskId, cli, flags)
  const task = await client.getTask(taskId)
  printResult(io, flags, task, () => [
    ...(io.isTty ? endLines(task, io) : taskLines(task, io)),
    ...heldVersionLines(run),
  ])
  return task
}
