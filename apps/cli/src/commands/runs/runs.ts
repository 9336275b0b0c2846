import type { Client, QueryOf } from '@celeriac/client'
import type { RunView, SubmittedRunView } from '@celeriac/contracts/http'
import { runStates } from '@celeriac/core'
import { Option } from 'commander'
import { access } from 'node:fs/promises'
import { printJson, printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { connect, loadTeam } from '../../client/connect.ts'
import { runArgument, runIdOf } from '../../client/run-reference.ts'
import { standaloneNote, withPlatform } from '../../client/with-platform.ts'
import { defineClientCommand, exampleId } from '../../define-command.ts'
import { heldVersionLines } from '../../output/backfill-lines.ts'
import { metricsTable } from '../../output/metrics-table.ts'
import { describeReplacement, describeVersion } from '../../output/dag-versions.ts'
import { planTable } from '../../output/plan-table.ts'
import { problemLines } from '../../output/problem-lines.ts'
import {
  contextLines,
  failureLines,
  operatorTable,
  runHeadline,
  runListTable,
} from '../../output/run-table.ts'
import { documentScheduleLine } from '../../output/schedule-tables.ts'
import { decisionLines, valueLines } from '../../output/wait-lines.ts'
import { withTarget, type TargetFlags } from '../../project/targets.ts'
import { submitDocument } from '../../steps/submit-document.ts'
import { followRun } from '../../watch/watch-run.ts'
import {
  paramOption,
  type ParamFlags,
  poolOption,
  priorityOption,
  wholeNumber,
  type PageFlags,
} from '../options.ts'
import { describeDeployment } from '../models/describe-deployment.ts'
import { dryRunLines } from '../../output/dry-run-lines.ts'
import { selectionOf, withSelection, type SelectionFlags } from './selection-options.ts'
import { tagOption } from './tag-option.ts'

export interface SubmitFlags extends RemoteFlags, ParamFlags, SelectionFlags {
  readonly watch?: boolean
  readonly idempotencyKey?: string
  readonly pool?: string
  readonly priority?: number
  readonly tag?: readonly string[]
}

interface ListFlags extends PageFlags {
  readonly dag?: string
  readonly parent?: string
  readonly submittedBy?: string
  readonly from?: string
  readonly until?: string
  readonly state?: string
  readonly tag?: readonly string[]
}

export const runCommands: AddCommands = (program, cli) => {
  const { io } = cli
  withSelection(withTarget(defineClientCommand(program, 'run', { group: 'Runs', json: 'submittedRun' })))
    .description('publish a DAG document and run it')
    .firstScreen(5, 'run a DAG file')
    .synonyms('submit', 'trigger')
    .commonOptions('--watch', '--param', '--dry-run', '--no-cache')
    .examples(
      'celeriac run examples/demo.yaml --watch',
      'celeriac run examples/sales.yaml -p day=2026-01-31 -p region=us',
      'celeriac run examples/demo.yaml --idempotency-key nightly-2026-11-21 --json',
    )
    .jsonWith('--plan', 'runPlan')
    .jsonWith('--watch', 'run', 'The finished run.')
    .argument('<file>', 'YAML or JSON document, or Python file with a @dag; - reads standard input')
    .option('-w, --watch', 'follow the run until it finishes; exit code 1 unless it succeeds')
    .addOption(paramOption())
    .option('--name <name>', 'name of the DAG (default: from the document)')
    .addOption(poolOption())
    .addOption(priorityOption())
    .addOption(tagOption())
    .option('--idempotency-key <key>', 'submitting again with the same key starts nothing new')
    .action(async (file: string, flags: SubmitFlags & TargetFlags & { readonly name?: string }) => {
      // A mistyped name must not create an installation.
      if (file !== '-') await access(file.replace(/(?<=\.py):[\w-]+$/, ''))
      const submit = async (client: Client, isOnDemand: boolean): Promise<void> => {
        const query = { name: flags.name, parameters: flags.param, ...(await selectionOf(client, flags)) }
        if (flags.plan === true) {
          const plan = await submitDocument(file, { client, io, flags }, (document) =>
            client.planRun(document, query),
          )
          printResult(io, flags, plan, () => planTable(plan, io))
          return
        }
        const { pool, priority, idempotencyKey } = flags
        const watch = flags.watch === true || (isOnDemand && flags.json !== true)
        const submitted = await submitDocument(file, { client, io, flags }, (document, source) => {
          // Ctrl-C is taken over before the run exists, so that no run escapes its cancellation.
          if (isOnDemand) cli.signal()
          return client.submitRun(
            document,
            { ...query, pool, priority },
            { idempotencyKey, origin: { kind: 'file', ...source } },
          )
        })
        if (flags.json !== true) {
          for (const line of problemLines(submitted.warnings, file, io)) io.err(line)
          const schedule = documentScheduleLine(submitted.schedule)
          if (schedule !== null) io.err(schedule)
          if (submitted.replaced)
            io.err(
              `${submitted.dag_name} is ${describeReplacement(submitted.dag_version, submitted.replaced)}`,
            )
          for (const name of submitted.changed_schedules ?? [])
            io.err(
              `schedule ${name} now runs v${submitted.dag_version}; use --draft to try a document without publishing it`,
            )
        }
        if (isOnDemand && flags.json !== true) io.err(standaloneNote)
        await showSubmittedRun(client, submitted, cli, { ...flags, watch })
        if (isOnDemand && !watch) await followRun(client, submitted.id, cli, flags)
      }
      await withPlatform(flags, cli, submit, { path: file, target: flags.target })
    })

  defineClientCommand(program, 'runs', { group: 'Runs', json: 'runPage' })
    .description('list runs, newest first')
    .firstScreen(6, 'list runs')
    .synonyms('ls', 'list', 'ps', 'jobs')
    .examples('celeriac runs --state failed -n 5', 'celeriac runs --json')
    .addOption(new Option('--state <state>', 'only runs in this state').choices([...runStates]))
    .option('--dag <dag>', 'only runs of this DAG, by name or id')
    .addOption(tagOption('only runs with this tag'))
    .option('--parent <run>', 'only the child runs of this run: its id, an id prefix, or latest')
    .option('--submitted-by <who>', 'only runs that this user, token or schedule submitted')
    .option('--from <time>', 'only runs accepted at or after this time, such as 2026-01-31T00:00:00Z')
    .option('--until <time>', 'only runs accepted before this time')
    .option('-n, --limit <count>', 'maximum number to list', wholeNumber, 20)
    .option('--cursor <cursor>', 'continue from this cursor (next_cursor in --json output)')
    .action(async (flags: ListFlags) => {
      const client = await connect(flags)
      const { limit, state, cursor, dag, tag, from, until } = flags
      const parent = flags.parent && (await runIdOf(client, flags.parent))
      const query = { limit, state, cursor, dag, tag, parent, from, until, submitted_by: flags.submittedBy }
      const page = await client.listRuns({ ...query, team: await loadTeam(flags) } as QueryOf<'listRuns'>)
      printResult(io, flags, page, () => runListTable(page.items, Date.now(), io) || 'no runs')
    })

  defineClientCommand(program, 'status', { group: 'Runs', json: 'run' })
    .description('show a run and its operators')
    .examples(`celeriac status ${exampleId}`, 'celeriac status latest --watch')
    .jsonWith('--watch', 'run', 'The finished run.')
    .argument(...runArgument)
    .option('-w, --watch', 'follow the run until it finishes; exit code 1 unless it succeeds')
    .action(async (given: string, flags: SubmitFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      if (flags.watch === true) {
        await follow(client, runId, cli, flags)
        return
      }
      const run = await client.getRun(runId)
      if (flags.json === true) printJson(io, run)
      else printRun(run, cli)
    })
}

/** Says which run there is, and follows it if that is wished. */
export async function showSubmittedRun(
  client: Client,
  submitted: SubmittedRunView,
  cli: Cli,
  flags: Pick<SubmitFlags, keyof RemoteFlags | 'watch' | 'tag' | 'replaces' | 'from' | 'only'>,
): Promise<void> {
  const { io } = cli
  const { reuse } = submitted
  const recomputesAll = flags.replaces !== undefined && (flags.from ?? flags.only) === undefined
  if (flags.json !== true)
    io.out(
      `run ${submitted.id} of ${submitted.dag_name} ${describeVersion(submitted.dag_version)}${submitted.is_dry_run ? ' (dry run)' : submitted.is_draft ? ' (draft)' : ''}`,
    )
  if (flags.json !== true && reuse !== undefined)
    io.out(
      `${recomputesAll ? 'it replaces' : 'outputs are taken from'} run ${reuse.run_id}${reuse.due_at === null ? '' : `, due ${reuse.due_at}`}`,
    )
  if (flags.tag !== undefined) await client.annotateRun(submitted.id, { add_tags: flags.tag })
  if (flags.watch === true) await follow(client, submitted.id, cli, flags)
  else printResult(io, flags, submitted, () => `follow it with: celeriac status ${submitted.id} --watch`)
}

/** Watches a run to its end, shows how it ended, and makes that the command's exit code. */
export async function follow(client: Client, runId: string, cli: Cli, flags: RemoteFlags): Promise<RunView> {
  const { io } = cli
  const run = await followRun(client, runId, cli, flags)
  if (flags.json === true) printJson(io, run)
  else {
    if (!io.isTty) io.out(runHeadline(run, Date.now(), io))
    printEnd(run, cli)
    for (const line of await describeDeployment(client, run)) io.out(line)
  }
  return run
}

function printRun(run: RunView, cli: Cli): void {
  cli.io.out(runHeadline(run, Date.now(), cli.io))
  for (const line of contextLines(run)) cli.io.out(line)
  cli.io.out(operatorTable(run, Date.now(), cli.io))
  printEnd(run, cli)
  for (const line of decisionLines(run)) cli.io.out(line)
}

function printEnd(run: RunView, { io }: Cli): void {
  const metrics = metricsTable(run, io)
  if (metrics !== '') io.out(`\n${metrics}`)
  for (const line of [...valueLines(run, io), ...heldVersionLines(run), ...dryRunLines(run)]) io.out(line)
  for (const line of failureLines(run, io)) io.out(line)
}
