import type { BodyOf, Client } from '@celeriac/client'
import { trainTransforms, type SubmittedTaskView, type TaskView } from '@celeriac/contracts/http'
import { decodeExact, parseExact, stringifyDecoded } from '@celeriac/core'
import { Option } from 'commander'
import { requireReadableFile } from '../../check-paths.ts'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { withPlatform } from '../../client/with-platform.ts'
import { resolveDataset } from '../../datasets/provide-file.ts'
import { provideTrainingFile } from '../../datasets/provide-training-file.ts'
import { readingFlags } from '../../datasets/reading-flags.ts'
import { defineClientCommand } from '../../define-command.ts'
import { heldVersionLines } from '../../output/backfill-lines.ts'
import { trainingMetricsTable } from '../../output/metrics-table.ts'
import { problemLines } from '../../output/problem-lines.ts'
import { runHeadline } from '../../output/run-table.ts'
import { endLines } from '../../output/task-lines.ts'
import { collect } from '../../setting-options.ts'
import { followRun } from '../../watch/watch-run.ts'
import { refuseExisting } from '../dags/new-file.ts'
import { probability } from '../options.ts'
import { saveTraining } from './save-training.ts'
import { adviseNextStep, describeTask } from './train-advice.ts'
import { completeTraining, type TrainingRequest } from './train-defaults.ts'

interface TrainFlags extends RemoteFlags {
  readonly algorithm?: string
  readonly dataset?: string
  readonly target?: string
  readonly positive?: string
  readonly onDoubt?: string
  readonly feature?: readonly string[]
  readonly exclude?: readonly string[]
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

interface FollowFlags extends RemoteFlags {
  /** Shows only the main metrics of the evaluation, without those of the training rows. */
  readonly isBrief?: boolean
  readonly target?: string
}

export const trainCommand: AddCommands = (program, cli) => {
  const train = defineClientCommand(program, 'train', { group: 'Data and models', json: 'submittedTask' })
    .description('train a model on a file or data set: split, preprocess, fit, evaluate, deploy')
    .firstScreen(1, 'train a model on your data')
    .synonyms('fit', 'automl')
    .commonOptions('--target', '--positive', '--deploy', '--algorithm', '--exclude', '--split', '--param')
    .examples(
      'celeriac train members.csv --target renewed --deploy renew',
      'celeriac train members.csv --target renewed --algorithm logistic_regression,hist_gbdt',
      'celeriac train --algorithm kmeans --dataset iris -p n_clusters=3 --deploy iris --alias champion',
    )
    .jsonWith('--watch', 'task', 'The finished task.')
    .jsonWith('<file>', 'task', 'The finished task.')
    .argument('[file]', 'table to upload and train on; implies --watch and --split 0.2')
    .option(
      '--algorithm <name>',
      'training algorithm, or several with commas to rank them (default: chosen for the table)',
    )
    .option('--dataset <name>', 'name or id of an uploaded data set, in place of a file')
    .option('--target <column>', 'target column to predict')
    .option(
      '--positive <label>',
      'the outcome that matters (default: that of the serving version, else the rarer one)',
    )
    .option('--feature <column>', 'feature column; repeatable (default: all other columns)', collect)
    .option('--exclude <column>', 'column to leave out of the features; repeatable', collect)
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
    .option(
      '--time-col <column>',
      'hold out the latest rows by this column of dates or numbers; --deploy then fits on all rows',
    )
    .addOption(new Option('--keep-copies', 'no effect').hideHelp())
    .option('--evaluate', 'evaluate the model even if no rows are held out')
    .option('--no-evaluate', 'skip evaluation')
    .option('--deploy <model>', 'register the model under this name')
    .option('--alias <alias>', 'alias of the new version (default: candidate)')
    .option(
      '--threshold <probability>',
      'the new version predicts the positive class at or above this',
      probability,
    )
    .addOption(new Option('--on-doubt <action>', 'no effect').hideHelp())
    .option('--name <name>', 'the DAG is called train-<name>')
    .addOption(new Option('--edition <year>', 'no effect').hideHelp())
    .option('--save <file>', 'write the DAG to this new file; it reads the table again at every run')
    .option('--idempotency-key <key>', 'submitting again with the same key starts nothing new')
    .option(
      '-w, --watch',
      'follow the training until it finishes; exit code 1 unless it succeeds, 6 if its version is held',
    )
    .action(async (file: string | undefined, flags: TrainFlags) => {
      if ((file === undefined) === (flags.dataset === undefined))
        throw usageFault(
          'give either a file or --dataset, as in: celeriac train members.csv --target renewed',
        )
      if ((flags.algorithm ?? flags.target) === undefined)
        throw usageFault(
          'name the column to predict with --target; without labels, choose an --algorithm such as kmeans',
        )
      const given = trainBody(flags)
      if (flags.save !== undefined) refuseExisting(flags.save)
      if (file !== undefined) await requireReadableFile(file)
      const { io } = cli
      const isGuided = file !== undefined || flags.algorithm === undefined
      const isBrief = isGuided || Array.isArray(given.algorithm)
      const isPlain = flags.json !== true
      await withPlatform(flags, cli, async (client, isOnDemand) => {
        const dataset =
          file === undefined
            ? await findDatasetId(client, flags.dataset ?? '')
            : (await provideTrainingFile(client, file, flags, io)).id
        const request = { ...given, dataset }
        const body = isGuided
          ? await completeTraining(client, request, (line) => isPlain && io.out(line))
          : request
        const watch = flags.watch === true || file !== undefined || (isOnDemand && isPlain)
        // Ctrl-C is taken over before the run exists, so that no run escapes its cancellation.
        if (isOnDemand) cli.signal()
        const task = await client.train(body as BodyOf<'train'>, {
          idempotencyKey: flags.idempotencyKey,
          stringify: stringifyDecoded,
        })
        // The doubts about a file have named its stray cells already, and a watched trainer names its rows without a label.
        const warnings = task.warnings.filter(
          ({ code }) =>
            (file === undefined || code !== 'numbers_read_as_text') &&
            !(watch && code === 'rows_without_label'),
        )
        const ended = await showSubmitted(
          client,
          { ...task, warnings },
          cli,
          { ...flags, watch, isBrief },
          () => saveTraining(client, task, { file, dataset }, flags, io),
        )
        if (isOnDemand && !watch) await followRun(client, task.run_id, cli, flags)
        if (isPlain && ended !== null)
          for (const line of await adviseNextStep(client, ended, { dataset, isOnDemand, flags })) io.out(line)
      })
    })
  for (const option of readingFlags()) train.addOption(option.conflicts('dataset'))
}

/** An id is passed on unchecked, so that the server lists a missing data set among the other problems. */
export const findDatasetId = async (client: Client, nameOrId: string): Promise<number> =>
  /^\d+$/.test(nameOrId) ? Number(nameOrId) : (await resolveDataset(client, nameOrId)).id

function transformsOf(steps: readonly string[]): 'auto' | readonly string[] {
  const whole = steps.find((step) => step === 'auto' || step === 'none')
  if (whole === undefined) return steps
  if (steps.length > 1) throw usageFault(`--transform ${whole} cannot be combined with other steps`)
  return whole === 'auto' ? whole : []
}

function trainBody(flags: TrainFlags): TrainingRequest {
  const { algorithm, target, feature: features, transform, evaluate, name } = flags
  if (flags.alias !== undefined && flags.deploy === undefined) throw usageFault('--alias requires --deploy')
  if (flags.threshold !== undefined && flags.deploy === undefined)
    throw usageFault('--threshold requires --deploy')
  const alias = flags.alias === undefined ? {} : { alias: flags.alias }
  return {
    algorithm:
      algorithm?.includes(',') === true ? algorithm.split(',').map((each) => each.trim()) : algorithm,
    target,
    features,
    exclude: flags.exclude,
    transforms: transform === undefined ? undefined : transformsOf(transform),
    evaluate,
    name,
    params: {
      ...Object.fromEntries((flags.param ?? []).map(paramOf)),
      ...(flags.positive !== undefined && { pre_value: flags.positive }),
    },
    split: flags.split === undefined ? undefined : splitOf(flags.split),
    group_col: flags.groupCol,
    time_col: flags.timeCol,
    deploy:
      flags.deploy === undefined
        ? undefined
        : { name: flags.deploy, ...alias, threshold: flags.threshold, on_doubt: flags.onDoubt },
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
  flags: FollowFlags & { readonly watch?: boolean },
  afterHeadline?: () => Promise<void>,
): Promise<TaskView | null> {
  const { io } = cli
  if (flags.json !== true) {
    // A place in the request's body would take a second line, and means nothing here.
    const warnings = task.warnings.map((warning) => ({ ...warning, path: '' }))
    for (const line of problemLines(warnings, '', io)) io.err(line)
    const model = task.model === null ? '' : `, with ${task.model.name} v${task.model.version}`
    io.out(
      `task ${task.task_id}: run of ${task.dag_name}${flags.isBrief ? '' : ` v${task.dag_version}`}${model}`,
    )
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
  flags: FollowFlags,
): Promise<TaskView> {
  const { io } = cli
  const run = await followRun(client, taskId, cli, flags)
  const task = await client.getTask(taskId)
  const { result } = task
  const table = flags.isBrief === true && result !== null ? trainingMetricsTable(run, io) : ''
  printResult(io, flags, task, () => [
    ...(io.isTty || table !== '' ? [] : [runHeadline(run, Date.now(), io, flags.isBrief)]),
    ...describeTask(task, flags.target),
    ...(table === ''
      ? endLines(task, io)
      : [table, ...endLines({ ...task, result: result && { ...result, metrics: {} } }, io)]),
    ...heldVersionLines(run),
  ])
  return task
}
