/** Adds `team` to the answers that show owned objects. */
import type { AttentionItem } from '@celeriac/contracts'
import { builtInPoolNames, type OwnedKind, type TeamStore } from '@celeriac/core'
import { subjectKinds } from '@celeriac/workflows'

type View = Readonly<Record<string, unknown>>
type Identify = (view: View) => readonly [kind: OwnedKind | undefined, name: unknown]

const by =
  (kind: OwnedKind, field = 'name'): Identify =>
  (view) => [kind, view[field]]

export const shownOwners: Readonly<Record<string, Identify>> = {
  listDags: by('dag'),
  getDag: by('dag'),
  getDagVersion: by('dag'),
  listRuns: by('dag', 'dag_name'),
  getRun: by('dag', 'dag_name'),
  listApprovals: by('dag', 'dag_name'),
  listModels: by('model'),
  getModel: by('model'),
  getModelVersion: by('model'),
  listDatasets: by('dataset', 'id'),
  getDataset: by('dataset', 'id'),
  listSchedules: by('schedule'),
  getSchedule: by('schedule'),
  listPools: by('pool'),
  getAttention: ({ kind, subject }) => [subjectKinds[kind as AttentionItem['kind']], subject],
}

/** Takes one view or a page of them, and costs one query. With `only`, the items of other teams are left out. */
export async function addOwners(
  body: View,
  identify: Identify,
  only: string | undefined,
  store: TeamStore,
): Promise<View> {
  const page = body['items'] as readonly View[] | undefined
  const objects = (page ?? [body])
    .map(identify)
    .flatMap(([kind, name]) =>
      kind === undefined || (kind === 'pool' && builtInPoolNames.includes(String(name)))
        ? []
        : { kind, name: String(name) },
    )
  const teams = new Map(
    (await store.findOwners(objects)).map(({ kind, name, team }) => [`${kind} ${name}`, team]),
  )
  const withTeam = (view: View) => ({ ...view, team: teams.get(identify(view).join(' ')) })
  if (page === undefined) return withTeam(body)
  return {
    ...body,
    items: page.map(withTeam).filter(({ team }) => only === undefined || (team ?? only) === only),
  }
}
