import type { TaskCallStepView } from '@celeriac/contracts/http'
import type { DurableCallDescription } from '@celeriac/tasks'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { CliFault } from '../../cli-fault.ts'
import { defineCommand } from '../../define-command.ts'
import { callLines } from '../../output/call-lines.ts'
import { stepTable } from '../../output/step-table.ts'
import { journalConfigSchema, withJournal } from '../../tasks/call-source.ts'

export const taskEmitCommand: AddCommands = (task, { io }) => {
  defineCommand(task, 'emit', { json: 'emitted' })
    .description('send an event to the durable calls that wait for it, now or later')
    .examples(`celeriac task emit form:42 '{"plan": "pro"}' --import ./tasks.mjs`)
    .settings(journalConfigSchema)
    .argument('<event>', 'the name that ctx.waitFor was given')
    .argument('[value]', 'the value as JSON', 'true')
    .action(async (event: string, text: string, flags: RemoteFlags) => {
      const value = (await import('../../tasks/call-arguments.ts')).parseEventValue(text)
      await withJournal(flags, async (app) => {
        const isNew = await app.emit(event, value)
        printResult(io, flags, { is_new: isNew }, () =>
          isNew ? 'emitted' : 'the event was emitted before, and keeps its first value',
        )
      })
    })
}

/** Shows what the application's own store knows of a call: its failure and its steps. */
export const showFromJournal = (id: string, flags: RemoteFlags, { io }: Cli): Promise<void> =>
  withJournal(flags, async (app) => {
    const [failure, durable] = await Promise.all([app.findFailure(id), app.describe(id)])
    const retryId = failure === null ? await app.failures.findRetry(id) : undefined
    if (failure === null && durable === null && retryId === undefined)
      throw new CliFault('notFound', `no failure or steps are kept for the call ${id}`, {
        hint: 'without a scheduler, only failed calls and durable calls that have started can be shown',
      })
    const steps = (durable?.steps ?? []).map(toStepView)
    const call = {
      id,
      name: durable?.task ?? failure?.name ?? null,
      state: durable?.state ?? failure?.state ?? 'failed',
      retried_as: retryId ?? null,
      failure,
      steps,
    }
    printResult(io, flags, call, () => [
      ...(failure === null ? [] : callLines(failure, io)),
      ...(failure === null && durable !== null ? [`${durable.task}: ${durable.state}`] : []),
      ...(retryId === undefined ? [] : [`retried as ${retryId}`]),
      ...(steps.length === 0 ? [] : ['', stepTable(steps, io)]),
    ])
  })

const toStepView = ({
  at,
  dueAt,
  childIds,
  ...step
}: DurableCallDescription['steps'][number]): TaskCallStepView => ({
  ...step,
  changed_at: new Date(at).toISOString(),
  due_at: dueAt === null ? null : new Date(dueAt).toISOString(),
  child_ids: [...childIds],
  child_count: childIds.length,
})
