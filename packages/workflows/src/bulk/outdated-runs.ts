import { dagPinKey, listCalledDags, type DagVersionRecord, type GridRun, type Store } from '@celeriac/core'

type Runs = Pick<Store, 'findDagVersion' | 'findRunHead' | 'listChildRuns'>

/** The newest version of a DAG, and of each DAG that it calls at any depth. */
export class NewestVersions {
  readonly dag: DagVersionRecord
  readonly #called: ReadonlyMap<string, DagVersionRecord>
  readonly #store: Runs

  private constructor(dag: DagVersionRecord, called: ReadonlyMap<string, DagVersionRecord>, store: Runs) {
    this.dag = dag
    this.#called = called
    this.#store = store
  }

  static async load(dag: DagVersionRecord, store: Runs): Promise<NewestVersions> {
    const called = new Map<string, DagVersionRecord>()
    const names = new Set(listCalledDags(dag.plan))
    for (const name of names) {
      const found = await store.findDagVersion({ idOrName: name })
      if (found === null) continue
      called.set(name, found)
      for (const next of listCalledDags(found.plan)) names.add(next)
    }
    return new NewestVersions(dag, called, store)
  }

  /** Changes whenever one of the versions does. */
  get key(): string {
    return [this.dag, ...this.#called.values()].map(({ version }) => version).join(' ')
  }

  /** Whether a rerun would execute an older version, of the DAG itself or of one that it calls. */
  async isOutdated({ id, dagVersion }: GridRun): Promise<boolean> {
    return dagVersion !== this.dag.version || (this.#called.size > 0 && (await this.#callsOlder(id)))
  }

  async #callsOlder(runId: string): Promise<boolean> {
    const { datasets = {} } = (await this.#store.findRunHead(runId)) ?? {}
    let hasGrandchildren = false
    for (const [name, { version, plan }] of this.#called) {
      const pin = datasets[dagPinKey(name)] as { readonly version: number } | undefined
      if (pin !== undefined && pin.version !== version) return true
      hasGrandchildren ||= pin !== undefined && listCalledDags(plan).length > 0
    }
    for (const { id, state } of hasGrandchildren ? await this.#store.listChildRuns(runId) : [])
      if (state !== 'succeeded' && (await this.#callsOlder(id))) return true
    return false
  }
}
