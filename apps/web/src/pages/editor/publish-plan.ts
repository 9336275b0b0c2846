import type { ProblemView, RegisteredDagView, ScheduleView } from '@celeriac/contracts/http'
import { api } from '../../api/client.ts'
import { findListedDag, savedOf, type Saved } from './saved.ts'

/** What a publication under one name would replace. */
export interface PublishTarget {
  /** Null if nothing is published under the name. */
  readonly current: Saved | null
  readonly schedules: readonly ScheduleView[]
}

/** `id` is given if the name stands for the open DAG, which somebody may have renamed meanwhile. */
export async function loadPublishTarget(
  name: string,
  id: string | null,
  signal: AbortSignal,
): Promise<PublishTarget> {
  const listed = await findListedDag(name, signal)
  if (listed !== null)
    return { current: savedOf(await api.getDag(listed.id, { signal })), schedules: listed.schedules ?? [] }
  const renamed = id === null ? null : await api.getDag(id, { signal }).catch(() => null)
  return renamed === null ? { current: null, schedules: [] } : loadPublishTarget(renamed.name, null, signal)
}

export interface PublishPlan {
  readonly problems: readonly ProblemView[]
  /** The server's dry run. Null if the document is invalid. */
  readonly outcome: RegisteredDagView | null
}

export async function loadPublishPlan(
  name: string,
  source: string,
  signal: AbortSignal,
): Promise<PublishPlan> {
  const { valid, problems } = await api.validateDag({ source, name }, { signal })
  if (!valid) return { problems: problems.filter(({ severity }) => severity === 'error'), outcome: null }
  const outcome = await api.registerDag(source, { name, dry_run: true }, { signal })
  return { problems: outcome.warnings, outcome }
}
