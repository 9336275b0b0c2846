import type { Client } from '@celeriac/client'
import type { RetentionPreviewView, RetentionView } from '@celeriac/contracts/http'
import { setTimeout as delay } from 'node:timers/promises'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { CliFault } from '../../cli-fault.ts'
import { defineClientCommand } from '../../define-command.ts'

interface RetentionFlags extends RemoteFlags {
  readonly dryRun?: boolean
}

const pollMs = 500
/** A preview counts all that is old, and measures files. */
const previewTimeoutMs = 120_000

export const retentionCommand: AddCommands = (program, { io, signal }) => {
  defineClientCommand(program, 'retention', { group: 'Maintenance', json: 'retention' })
    .description(
      'apply the retention policy now to finished runs, logs, artifacts, results and history of plain tasks, the audit log, archived model versions',
    )
    .examples('celeriac retention --dry-run', 'celeriac retention --json')
    .jsonNote('Printed when the retention pass finishes.')
    .jsonWith('--dry-run', 'retentionPreview')
    .option('--dry-run', 'only show what would be deleted')
    .action(async (flags: RetentionFlags) => {
      const client = await connect(flags)
      if (flags.dryRun === true) {
        const preview = await client.previewRetention({ timeoutMs: previewTimeoutMs })
        printResult(io, flags, preview, () => previewLines(preview))
        return
      }
      await client.startRetention()
      const ended = await untilEnded(client, signal())
      printResult(io, flags, ended, () => removedLine(ended))
      if ((ended.started_at ?? '') > ended.succeeded_at)
        throw new CliFault('runFailed', 'some expired data could not be deleted', {
          hint: "see the scheduler's log for the cause; it retries within ten minutes",
        })
    })
}

async function untilEnded(client: Client, signal: AbortSignal): Promise<RetentionView> {
  for (;;) {
    const state = await client.getRetention()
    if (!state.is_running) return state
    await delay(pollMs, undefined, { signal })
  }
}

function* previewLines(preview: RetentionPreviewView): Generator<string> {
  const { policy } = preview
  yield `runs        ${keptText(policy.runs_s)}: ${preview.runs} to delete, with ${preview.operator_tasks} operator tasks; ${preview.runs_kept_for_models} kept for their models`
  yield `logs        ${keptText(policy.logs_s)}: of ${preview.logs} other runs`
  yield `artifacts   ${keptText(policy.artifacts_s)}: of ${preview.artifacts} other runs`
  yield `results     ${preview.task_results} of plain tasks have expired`
  if (preview.task_calls !== undefined)
    yield `history     successes ${keptText(policy.task_successes_s ?? null)}, others ${keptText(policy.task_failures_s ?? null)}${policy.max_task_calls ? `, at most ${policy.max_task_calls}` : ''}: ${preview.task_calls} calls to delete`
  yield `audit log   ${keptText(policy.audit_s)}: ${preview.audit_entries} entries to delete`
  yield `models      ${keptText(policy.model_versions_s)}: ${preview.model_versions} archived versions to delete`
  if (preview.dag_versions !== undefined)
    yield `documents   ${keptText(policy.runs_s)}: ${preview.dag_versions} versions without runs to delete`
  const files = `${sizeText(preview.bytes)} in the files of ${preview.measured_runs} runs`
  yield `files       ${files}${preview.files_waiting > 0 ? `; of ${preview.files_waiting} runs from earlier passes` : ''}`
}

function keptText(seconds: number | null): string {
  if (seconds === null) return 'kept forever'
  const [amount, unit] = seconds < 86_400 ? [seconds / 3_600, 'hour'] : [seconds / 86_400, 'day']
  return `kept ${Number(amount.toFixed(2))} ${unit}${amount === 1 ? '' : 's'}`
}

function sizeText(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB']
  const power = Math.min(units.length - 1, bytes === 0 ? 0 : Math.floor(Math.log2(bytes) / 10))
  return `${Number((bytes / 1_024 ** power).toFixed(1))} ${units[power]}`
}

const removedLine = ({ removed }: RetentionView): string =>
  removed === null
    ? 'nothing was deleted'
    : `deleted: ${removed.runs} runs, logs of ${removed.logs} and artifacts of ${removed.artifacts} others, ` +
      `${removed.task_results} results, ${removed.audit_entries} audit log entries, ` +
      (removed.task_calls ? `${removed.task_calls} calls of the task history, ` : '') +
      (removed.dag_versions ? `${removed.dag_versions} document versions, ` : '') +
      (removed.uploads ? `${removed.uploads} unused uploads, ` : '') +
      `${removed.model_versions} archived model versions; files of ${removed.files} runs` +
      (removed.files_failed > 0 ? `, but not those of ${removed.files_failed}` : '')
