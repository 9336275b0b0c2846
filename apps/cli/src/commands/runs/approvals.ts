import type { Client } from '@celeriac/client'
import type { ApprovalView, DecisionView } from '@celeriac/contracts/http'
import { roundFigures, spellParameters, type JsonObject, type ValueForm } from '@celeriac/core'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { CliFault } from '../../cli-fault.ts'
import { connect } from '../../client/connect.ts'
import { runArgument, runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand, exampleId } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { elapsedText, localTime } from '../../output/duration.ts'
import { oneLine } from '../../output/legible.ts'
import { renderTable } from '../../output/table.ts'
import { wholeNumber, withPage, type PageFlags } from '../options.ts'

interface DecisionFlags extends RemoteFlags {
  readonly comment?: string
  readonly attempt?: number
}

const decisions = [
  [
    'approve',
    'approve an operator that waits for a decision, so that its run goes on',
    ['celeriac approve latest', `celeriac approve ${exampleId} sign_off --comment checked`],
  ],
  [
    'reject',
    'reject an operator that waits for a decision, so that it fails',
    [`celeriac reject ${exampleId} sign_off --comment outdated`],
  ],
] as const

export const approvalCommands: AddCommands = (program, { io }) => {
  withPage(defineClientCommand(program, 'approvals', { group: 'Runs', json: 'approvalPage' }))
    .description('list the operators of all runs that wait for a decision, oldest first')
    .examples('celeriac approvals', 'celeriac approvals --run latest --json')
    .option('--run <run>', 'only those of this run: its id, an id prefix, or latest')
    .action(async (flags: PageFlags & { readonly run?: string }) => {
      const client = await connect(flags)
      const { limit, cursor, run } = flags
      const page = await client.listApprovals({ limit, cursor, run_id: run && (await runIdOf(client, run)) })
      printResult(io, flags, page, () =>
        page.items.length === 0 ? 'nothing waits for a decision' : listApprovals(page.items, io),
      )
      if (flags.json !== true && page.next_cursor !== null) io.out(`more with --cursor ${page.next_cursor}`)
    })

  for (const [verb, description, examples] of decisions)
    defineClientCommand(program, verb, { group: 'Runs', json: 'decision' })
      .description(description)
      .examples(...examples)
      .argument(...runArgument)
      .argument('[operator]', 'id of the operator (default: the only one that waits)')
      .option('-m, --comment <text>', 'kept with the decision and in the audit log')
      .option('--attempt <number>', 'decide only if the operator is still at this attempt', wholeNumber)
      .action(async (given: string, operatorId: string | undefined, flags: DecisionFlags) => {
        const client = await connect(flags)
        const runId = await runIdOf(client, given)
        const { operator_id: operator, attempt } =
          operatorId === undefined
            ? await findOnlyApproval(client, runId)
            : { operator_id: operatorId, attempt: undefined }
        const body = { comment: flags.comment || undefined, attempt: flags.attempt ?? attempt }
        const decision = await client[`${verb}Operator`](runId, operator, body)
        printResult(io, flags, decision, () => decisionLine(decision))
      })
}

async function findOnlyApproval(
  client: Client,
  runId: string,
): Promise<Pick<ApprovalView, 'operator_id' | 'attempt'>> {
  const { items } = await client.listApprovals({ run_id: runId, limit: 10 })
  const [only, other] = items
  if (only !== undefined && other === undefined) return only
  if (only !== undefined)
    throw new CliFault('usage', 'several operators of the run wait for a decision; name one', {
      hint: oneLine(items.map(({ operator_id: id }) => id).join(', ')),
    })
  // Reports a run that does not exist as such.
  const { state, operators } = await client.getRun(runId)
  const [ended, another] = operators.filter(({ kind }) => kind === 'approval')
  // The server refuses a second decision, and names who made the first. The attempt keeps the request from reaching a rerun.
  if (
    another === undefined &&
    (ended?.state === 'succeeded' || ended?.state === 'failed') &&
    ended.items === undefined
  )
    return { operator_id: ended.id, attempt: ended.attempt }
  throw new CliFault('conflict', `no operator of the run waits for a decision; the run is ${state}`, {
    code: 'CONFLICT_OPERATOR_STATE',
    hint: 'celeriac approvals lists those of all runs, including child runs',
  })
}

const decisionLine = ({ run_id: runId, operator_id: id, decision, is_applied }: DecisionView): string =>
  is_applied
    ? `${decision} ${oneLine(id)} of run ${runId}`
    : `the decision is queued, and takes effect unless an earlier one does; check with: celeriac status ${runId}`

/** The values get a line of their own, because a column would cut off what tells two runs apart. */
const listApprovals = (approvals: readonly ApprovalView[], io: Io): string[] =>
  approvalTable(approvals, io)
    .split('\n')
    .flatMap((line, place) => {
      const approval = approvals[place - 1]
      const about = approval && describeRun(approval)
      return about ? [line, `  ${oneLine(about)}`] : line
    })

function describeRun({ context, submitted_by: by, parent, is_draft: isDraft }: ApprovalView): string {
  const values = spellParameters((context?.parameters ?? {}) as JsonObject, context?.form as ValueForm)
  return [
    isDraft && 'draft run',
    ...Object.entries(values).map(([name, value]) => `${name}=${JSON.stringify(value)}`),
    context && `due ${localTime(context.due_at)}`,
    by && `started by ${by}`,
    parent && `for ${parent.operator_id} of run ${parent.run_id}`,
  ]
    .filter(Boolean)
    .join(', ')
}

const approvalTable = (approvals: readonly ApprovalView[], io: Io): string =>
  renderTable<ApprovalView>(
    [
      { title: 'run', value: (approval) => approval.run_id },
      { title: 'operator', value: (approval) => approval.operator_id, shrinksTo: 12 },
      { title: 'dag', value: (approval) => approval.dag_name, shrinksTo: 8 },
      { title: 'role', value: (approval) => approval.role, isOptional: true },
      {
        title: 'waited',
        align: 'right',
        value: ({ since }) => elapsedText(since, null, Date.now()),
        isOptional: true,
      },
      { title: 'question', value: ({ message }) => oneLine(roundFigures(message ?? '')), shrinksTo: 12 },
    ],
    approvals,
    io,
  )
