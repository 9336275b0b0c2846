/** The stores of a `filtered` route. The database leaves private rows out, so pages stay full, and searches and counts reveal nothing. */
import type { AttentionStore, Store, TaskHistoryStore } from '@celeriac/core'

interface Stores {
  readonly store?: Store
  readonly history?: TaskHistoryStore | null
  readonly attentionStore?: AttentionStore
}

export interface Hidden {
  readonly hiddenTeams: readonly string[]
  readonly hiddenQueues: readonly string[]
}

const override = <T extends object>(base: T, methods: Partial<T>): T =>
  Object.assign(Object.create(base) as T, methods)

export function filterStores(
  { store, history, attentionStore }: Stores,
  { hiddenTeams, hiddenQueues }: Hidden,
): Stores {
  return {
    ...(store && { store: filterStore(store, hiddenTeams) }),
    ...(history && hiddenQueues.length > 0 && { history: filterHistory(history, hiddenQueues) }),
    ...(attentionStore && {
      attentionStore: override(attentionStore, {
        groupFailedCalls: (window) => attentionStore.groupFailedCalls({ ...window, hiddenQueues }),
      }),
    }),
  }
}

const filterStore = (store: Store, hiddenTeams: readonly string[]): Store =>
  override(store, {
    listDags: (query) => store.listDags({ ...query, hiddenTeams }),
    listRuns: (query) => store.listRuns({ ...query, hiddenTeams }),
    listSchedules: (query) => store.listSchedules({ ...query, hiddenTeams }),
    listDatasets: (query) => store.listDatasets({ ...query, hiddenTeams }),
    listModelVersions: (query) => store.listModelVersions({ ...query, hiddenTeams }),
    listOpenApprovals: (query) => store.listOpenApprovals({ ...query, hiddenTeams }),
    listNotifications: (query) => store.listNotifications({ ...query, hiddenTeams }),
    async listModelVersionHeads(limit) {
      const heads = await store.listModelVersionHeads(limit)
      const names = [...new Set(heads.map(({ name }) => name))]
      const owners = await store.findOwners(names.map((name) => ({ kind: 'model', name })))
      const visible = new Set(owners.flatMap(({ name, team }) => (hiddenTeams.includes(team) ? [] : name)))
      return heads.filter(({ name }) => visible.has(name))
    },
  })

const filterHistory = (history: TaskHistoryStore, hiddenQueues: readonly string[]): TaskHistoryStore =>
  override(history, {
    listCalls: (filter) => history.listCalls({ ...filter, hiddenQueues }),
    countCalls: (filter) => history.countCalls({ ...filter, hiddenQueues }),
    measureCalls: (filter) => history.measureCalls({ ...filter, hiddenQueues }),
    hasUnrecordedCalls: (filter) => history.hasUnrecordedCalls({ ...filter, hiddenQueues }),
    findCalls: async (ids) =>
      (await history.findCalls(ids)).filter(({ queue }) => queue && !hiddenQueues.includes(queue)),
  })
