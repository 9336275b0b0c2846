import type { DatasetUse, ProblemView } from '@celeriac/contracts'
import type { DagPlan, JsonObject, NewDag, RegisteredDag, Store } from '@celeriac/core'
import { settingsAt } from '../schedules/schedule-times.ts'
import { documentChecks, type DocumentCheckDeps } from './document-work.ts'
import { sentText, type SentDocument } from './sent-document.ts'

export interface RegisteredDocument extends RegisteredDag {
  readonly operatorCount: number
  readonly datasetUses: readonly DatasetUse[]
  readonly warnings: readonly ProblemView[]
}

type RegisterOptions = Pick<NewDag, 'isMade' | 'idempotencyKey'> & {
  readonly baseVersion?: number | undefined
}

/**
 * Checks a document, as it was sent or as a text that was made here, and registers it, with its schedule. The one that is
 * submitted last counts, also when it equals an older version; with the idempotency key of a run that exists, the
 * submission is a repetition and changes nothing.
 * Throws VALIDATION_DAG_INVALID with every problem, CONFLICT_SCHEDULE_EXISTS, CONFLICT_DAG_CHANGED, LIMIT_DOCUMENTS; of a document that was made
 * here, without a schedule, CONFLICT_DAG_SETTINGS.
 */
export async function registerDocument(
  document: SentDocument | string,
  name: string | undefined,
  deps: DocumentCheckDeps & { readonly store: Store },
  { isMade = false, idempotencyKey = null, baseVersion }: RegisterOptions = {},
): Promise<RegisteredDocument> {
  const { store } = deps
  const sent = typeof document === 'string' ? sentText(document) : document
  const { schedule, warnings, documentJson, planJson, operatorCount, datasetUses, ...dag } =
    await documentChecks(deps).do('check', sent, name)
  const settings =
    schedule === null
      ? null
      : settingsAt(await store.readClock(), schedule.spec, { ...schedule.settings, enabled: true })
  const registered = await store.registerDag({
    ...dag,
    document: JSON.parse(documentJson) as JsonObject,
    plan: JSON.parse(planJson) as DagPlan,
    schedule: settings,
    isMade,
    idempotencyKey,
    ...(baseVersion === undefined ? {} : { baseVersion }),
  })
  return { ...registered, operatorCount, datasetUses, warnings }
}
