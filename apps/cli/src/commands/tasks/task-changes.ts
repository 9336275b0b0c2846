import type { BodyOf, Client } from '@celeriac/client'
import type { TaskCallChangesView, TaskCallOutcomeView } from '@celeriac/contracts/http'
import { stringifyDecoded } from '@celeriac/core'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { askYesOrNo } from '../../client/confirm.ts'
import { connect } from '../../client/connect.ts'
import { isTyped } from '../../client/read-secret.ts'
import { defineClientCommand, exampleId, type CliCommand } from '../../define-command.ts'
import { outcomeLines } from '../../output/call-lines.ts'
import { defineCallCommand, withCalls } from '../../tasks/call-source.ts'
import type { CallSource } from '../../tasks/journal-calls.ts'
import { hasFilter, toFilter, withFilters, type FilterFlags } from './task-filters.ts'
import { explainNothing } from './task-history.ts'

interface ChangeFlags extends FilterFlags, RemoteFlags {
  readonly all?: boolean
  readonly dryRun?: boolean
  readonly yes?: boolean
}

interface RetryFlags extends ChangeFlags {
  readonly args?: string
  readonly kwargs?: string
  readonly toQueue?: string
  readonly detach?: boolean
  readonly fromRepr?: boolean
}

interface Change {
  readonly verb: 'retry' | 'revoke'
  readonly client: Client | null
  readonly send: (selection: Omit<BodyOf<'revokeTaskCalls'>, 'terminate'>) => Promise<TaskCallChangesView>
}

const idsPerRequest = 500
const revocationsPerWorker = 50_000

const withSelection = (command: CliCommand, all: string): CliCommand =>
  withFilters(command)
    .argument('[ids...]', 'ids of the calls; or select them with filters')
    .option('--all', all)
    .option('--dry-run', 'count and check the calls, and change nothing')
    .option('-y, --yes', 'do not ask before changing the calls that filters select')

export const taskRetryCommand: AddCommands = (task, cli) => {
  withSelection(
    defineCallCommand(task, 'retry', { json: 'taskCallChanges' }, cli),
    'all failed and rejected calls that were not retried yet',
  )
    .description('send finished calls again; filters select failed and rejected ones by default')
    .commonOptions('--name', '--state', '--since', '--all', '--dry-run', '--yes', '--import')
    .examples(
      `celeriac task retry ${exampleId} --args '[2, 3]'`,
      'celeriac task retry --error timeout --since 1h',
    )
    .jsonNote('Also printed when some calls are refused (exit code 1).')
    .option('--args <json>', 'new positional arguments for one call; drops all original arguments')
    .option('--kwargs <json>', 'new keyword arguments for one call; drops all original arguments')
    .option('--to-queue <queue>', 'send to this queue instead of the original one')
    .option('--detach', 'run the task alone, without its chain, callbacks and chord')
    .option(
      '--from-repr',
      "rebuild lost calls, and those known only from Celery's events, from their displayed arguments",
    )
    .action(async (ids: readonly string[], flags: RetryFlags) => {
      checkSelection(ids, flags)
      const options = { queue: flags.toQueue, detach: flags.detach, from_repr: flags.fromRepr }
      await withCalls(flags, cli, async (calls, client) => {
        if ((flags.args ?? flags.kwargs) !== undefined)
          return report(await retryWithArguments(ids, options, flags, calls), 'retry', flags, cli)
        await change(
          ids,
          { verb: 'retry', client, send: (each) => calls.retryTaskCalls({ ...each, ...options }) },
          flags,
          cli,
        )
      })
    })
}

export const taskRevokeCommand: AddCommands = (task, cli) => {
  withSelection(defineClientCommand(task, 'revoke', { json: 'taskCallChanges' }), 'all unfinished calls')
    .description('keep calls from running, also on workers that start later')
    .commonOptions('--name', '--state', '--since', '--all', '--dry-run', '--yes')
    .examples(`celeriac task revoke ${exampleId} --terminate`, 'celeriac task revoke --queue mail --yes')
    .option('--terminate', 'also stop the calls that are running')
    .action(async (ids: readonly string[], flags: ChangeFlags & { readonly terminate?: boolean }) => {
      checkSelection(ids, flags)
      const client = await connect(flags)
      const { terminate } = flags
      await change(
        ids,
        { verb: 'revoke', client, send: (each) => client.revokeTaskCalls({ ...each, terminate }) },
        flags,
        cli,
      )
    })
}

function checkSelection(ids: readonly string[], flags: ChangeFlags): void {
  if (ids.length > 0 === (hasFilter(flags) || flags.all === true))
    throw usageFault('select calls either by id, or with filters such as --name, or with --all')
}

async function retryWithArguments(
  [id, ...others]: readonly string[],
  options: BodyOf<'retryTaskCall'>,
  flags: RetryFlags,
  calls: CallSource,
): Promise<TaskCallChangesView> {
  if (id === undefined || others.length > 0 || flags.dryRun === true)
    throw usageFault('--args and --kwargs need exactly one id, and have no --dry-run')
  // It loads zod, which other client commands do without.
  const { argsOf } = await import('../../tasks/call-arguments.ts')
  const { args, kwargs } = argsOf({ args: flags.args ?? '[]', kwargs: flags.kwargs ?? '{}' })
  const body = { ...options, args_json: stringifyDecoded(args), kwargs_json: stringifyDecoded(kwargs) }
  const outcome = await calls.retryTaskCall(id, body)
  return { dry_run: false, matched: 1, until: null, items: [outcome], next_cursor: null }
}

async function change(ids: readonly string[], how: Change, flags: ChangeFlags, cli: Cli): Promise<void> {
  const { verb, client, send } = how
  const isDryRun = flags.dryRun === true
  const items: TaskCallOutcomeView[] = []
  let [matched, until]: [number, string | null] = [ids.length, null]
  let unrecorded = {}
  try {
    for (let from = 0; from < ids.length; from += idsPerRequest)
      items.push(...(await send({ ids: ids.slice(from, from + idsPerRequest), dry_run: isDryRun })).items)
    if (ids.length === 0) {
      const preview = await send({ filter: toFilter(flags), dry_run: true })
      ;[matched, until] = [preview.matched ?? 0, preview.until]
      const coversUnrecorded = preview.covers_unrecorded === true
      const isEmpty = matched === 0 && !coversUnrecorded
      if (coversUnrecorded) unrecorded = { covers_unrecorded: true }
      if (isEmpty && flags.json !== true) return cli.io.out(await explainNothing(client))
      if (verb === 'revoke' && !coversUnrecorded && matched > revocationsPerWorker)
        throw usageFault(
          `${matched} calls match, but workers remember only ${revocationsPerWorker} revocations; narrow the filter, or use celeriac purge`,
        )
      if (isDryRun || isEmpty) return report(preview, verb, flags, cli)
      const hasOperators = preview.items.some(({ message }) => message?.startsWith('it is an operator'))
      if (verb === 'revoke' && hasOperators)
        cli.io.err(
          'warning: some calls are operators of DAG runs, which may wait for them until their timeout',
        )
      const others = coversUnrecorded ? ', and any unrecorded ones that match' : ''
      if (flags.yes !== true) await confirm(`${verb} ${matched} ${matched === 1 ? 'call' : 'calls'}${others}`)
      // The calls that change from now on were not confirmed. The retries themselves are among them.
      const filter = { ...toFilter(flags), until: until ?? undefined }
      for (let cursor: string | undefined; ;) {
        const page = await send({ filter, cursor })
        items.push(...page.items)
        if (page.next_cursor === null) break
        cursor = page.next_cursor
        cli.io.err(`${items.length} of ${matched} calls`)
      }
    }
  } catch (error) {
    if (items.length > 0)
      cli.io.err(`stopped after ${items.length} of ${matched} calls; repeat the command to continue`)
    throw error
  }
  report({ dry_run: isDryRun, matched, until, items, next_cursor: null, ...unrecorded }, verb, flags, cli)
}

async function confirm(action: string): Promise<void> {
  if (!isTyped()) throw usageFault(`this would ${action}; pass --yes to confirm, or --dry-run to see them`)
  if (!(await askYesOrNo(action))) throw usageFault('nothing was changed')
}

function report(
  changes: TaskCallChangesView,
  verb: Change['verb'],
  flags: RemoteFlags,
  { io, end }: Cli,
): void {
  printResult(io, flags, changes, () => outcomeLines(changes, verb, io))
  const refused = changes.items.filter(({ outcome }) => outcome === 'refused')
  if (refused.length > 0)
    end(refused.every(({ reason }) => reason === 'not_found') ? 'notFound' : 'runFailed')
}
