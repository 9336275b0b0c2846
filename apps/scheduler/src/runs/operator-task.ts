import {
  AppError,
  mayUse,
  type ArtifactRef,
  type JsonObject,
  type OperatorTaskRecord,
  type Store,
} from '@celeriac/core'
import { runNotFound } from '@celeriac/workflows'
import type { Caller } from '../http/caller.ts'

const uuidPattern = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/

/** Whether a text can be the id of a run. */
export const isRunId = (id: string): boolean => uuidPattern.test(id)

/** Throws NOT_FOUND_RUN for what cannot be the id of a run, before the database is asked. */
export function requireRunId(id: string): void {
  if (!isRunId(id)) throw runNotFound(id)
}

/**
 * The operator is looked up in the run's plan, so an id from a URL never becomes part of a path by itself.
 * Throws NOT_FOUND_RUN, NOT_FOUND_OPERATOR.
 */
export async function findOperatorTask(
  params: { readonly id: string; readonly operator: string },
  { store }: { readonly store: Store },
): Promise<OperatorTaskRecord> {
  requireRunId(params.id)
  const found = await store.findOperatorTask({ runId: params.id, operatorId: params.operator })
  if (found !== null) return found
  if ((await store.findRunHead(params.id)) === null) throw runNotFound(params.id)
  throw new AppError('NOT_FOUND_OPERATOR', 'the run has no such operator', {
    details: { run_id: params.id, operator_id: params.operator },
  })
}

export const maySeeSensitive = (caller: Caller | null): boolean => caller !== null && mayUse(caller, 'admin')

/** As `findOperatorTask`, for routes that read outputs. Also throws AUTH_FORBIDDEN. */
export async function findOutputTask(
  params: { readonly id: string; readonly operator: string },
  caller: Caller | null,
  deps: { readonly store: Store },
): Promise<OperatorTaskRecord> {
  const found = await findOperatorTask(params, deps)
  if (found.task.sensitivity !== 'all' || maySeeSensitive(caller)) return found
  throw new AppError(
    'AUTH_FORBIDDEN',
    'only admins can read the outputs of a sensitive operator; if they hold no secret, give it sensitive: inputs',
    { details: { run_id: params.id, operator_id: params.operator } },
  )
}

export const describeMissingOutput = (
  { operator, task }: OperatorTaskRecord,
  kind: 'output' | 'table',
): string =>
  operator.forEach === undefined || task.item !== undefined
    ? `the operator task has no such ${kind}, or not yet`
    : `the operator has no such ${kind}; ask for one of its items, such as ${operator.id}.0. Their tables are appended only if another operator reads them`

/** The table at an output port. Throws NOT_FOUND_RUN, NOT_FOUND_OPERATOR, and NOT_FOUND_OUTPUT with these details. */
export async function findTable(
  params: { readonly id: string; readonly operator: string; readonly port: number },
  caller: Caller | null,
  details: JsonObject,
  deps: { readonly store: Store },
): Promise<ArtifactRef> {
  const found = await findOutputTask(params, caller, deps)
  const { task } = found
  const artifact = task.result?.outputs[String(params.port)]
  if (artifact?.type === 'Table') return artifact
  throw new AppError('NOT_FOUND_OUTPUT', describeMissingOutput(found, 'table'), {
    details: { ...details, state: task.state },
  })
}
