import { previewRequestSchema, type PreviewedOperator, type PreviewReply } from '@celeriac/contracts/messages'
import type { Clock, JsonObject } from '@celeriac/core'
import type { LocalExecutor } from '@celeriac/executors'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Connections } from '../connections/connections-setting.ts'
import type { DeferredPython } from '../python/deferred-python.ts'
import { runPreviewStep } from './preview-step.ts'
import { walkPlan } from './walk-plan.ts'

const mostPreviews = 4
/** The sample rows of one reply, as JSON. Operators beyond it keep their columns. */
const mostRowCharacters = 500_000

/**
 * Answers previews one at a time. They use a Python process beyond the worker's slots, so they neither wait for an
 * operator nor hold one up.
 */
export function createPreviewCommand(
  executor: LocalExecutor,
  connections: Connections,
  clock: Clock,
  deferred?: DeferredPython,
): (given: JsonObject) => Promise<JsonObject> {
  let turn: Promise<unknown> = Promise.resolve()
  let open = 0

  async function answer(given: JsonObject): Promise<PreviewReply> {
    const request = previewRequestSchema.parse(given)
    const delay = await deferred?.check()
    if (delay) return { operators: null, python: delay }
    if (open >= mostPreviews) return { operators: null }
    const deadline = clock.now() + request.timeout_s * 1_000
    const preview = async (): Promise<PreviewedOperator[]> => {
      executor.addSpareProcess()
      const folder = await mkdtemp(join(tmpdir(), 'celeriac-preview-'))
      const secondsLeft = (): number => (deadline - clock.now()) / 1_000
      try {
        return await walkPlan(request, (step) =>
          runPreviewStep(step, { request, folder, executor, connections, secondsLeft }),
        )
      } finally {
        await rm(folder, { recursive: true, force: true, maxRetries: 3 })
      }
    }
    open += 1
    const operators = turn.then(preview).finally(() => (open -= 1))
    turn = operators.catch(() => undefined)
    return { operators: limitRows(await operators) }
  }

  return (given) => answer(given) as Promise<JsonObject>
}

function limitRows(operators: PreviewedOperator[]): PreviewedOperator[] {
  const tables = operators.flatMap(({ outputs }) => outputs.flatMap(({ table }) => table ?? []))
  for (const table of tables) {
    const excess = JSON.stringify(table.rows).length / (mostRowCharacters / tables.length)
    if (excess > 1) table.rows = table.rows.slice(0, Math.floor(table.rows.length / excess))
  }
  return operators
}
