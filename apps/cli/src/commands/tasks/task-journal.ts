import type { TaskCallStepView } from '@celeriac/contracts/http'
import type { DurableCallDescription } from '@celeriac/tasks'
import { printResult, type AddCommands, type Cli, type RemoteFlags } from '../../cli.ts'
import { CliFault } from '../../cli-fault.ts'
import { defineCommand } from '../../define-command.ts'
import { callLines } from '../../output/call-lines.ts'
import { legible } from '../../output/legible.ts'
import { stepTable } from '../../output/step-table.ts'
import type { journalCallSchema } from '../../json-schemas.ts'
import { journalConfigSchema, withJournal } from '../../tasks/call-source.ts'
import { plainJson } from '../../tasks/plain-json.ts'

type ShownCall = ReturnType<typeof journalCallSchema.parse>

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

/** Shows what the application's own store knows of a call: its state, its failure and its steps. */
export const showFromJournal = (id: string, flags: RemoteFlags, { io }: Cli): Promise<void> =>
  withJournal(flags, async (app) => {
    const [failure, durable] = await Promise.all([app.findFailure(id), app.describe(id)])
    const retryId = failure === null ? await app.failures.findRetry(id) : undefined
    const isKept = failure !== null || durable !== null || retryId !== undefined
    // The store's own records are shown also while the broker is unreachable.
    const found = await app.calls
      .findCall(id)
      .catch((error: unknown) => (isKept ? null : Promise.reject(error)))
    if (!isKept && found?.state === 'unknown')
      throw new CliFault('notFound', `no failure or steps are kept for the call ${id}`, {
        hint: found.isCertain
          ? 'no queue holds it, and it has no result'
          : 'it may wait in a queue that could not be searched in full',
      })
    const steps = (durable?.steps ?? []).map(toStepView)
    const call = {
      id,
      name: durable?.task ?? failure?.name ?? found?.task ?? null,
      state: durable?.state ?? failure?.state ?? found?.state ?? 'failed',
      is_certain: isKept || found?.isCertain === true,
      waits_for_limit: found?.waitsFor.some(({ kind }) => kind === 'limit') === true,
      tags: [...(found?.tags ?? [])],
      input: plainJson(found?.input),
      retried_as: retryId ?? null,
      failure,
      steps,
    }
    printResult(io, flags, call, () => [
      ...(failure === null ? [] : callLines(failure, io)),
      ...(failure === null && (durable !== null || retryId === undefined)
        ? describeFound(call).map(legible)
        : []),
      ...(found?.waitsFor.some(({ kind }) => kind === 'code') === true
        ? [
            'waits for: a worker whose code fits its steps; deploy one, or it goes on or fails after waitForNewerWorker',
          ]
        : []),
      ...(retryId === undefined ? [] : [`retried as ${retryId}`]),
      ...(steps.length === 0 ? [] : ['', stepTable(steps, io)]),
    ])
  })

function describeFound(call: ShownCall): string[] {
  const { name, state, is_certain: isCertain, tags, input } = call
  const head = `${name ?? '?'}: ${state}${isCertain ? '' : ' (as last recorded)'}`
  return [
    head,
    call.waits_for_limit ? 'waits for: a limit of its task, such as concurrency or rate' : '',
    input === null ? '' : `arguments: ${JSON.stringify(input)}`,
    tags.length === 0 ? '' : `tags: ${tags.join(', ')}`,
  ].filter(Boolean)
}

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
