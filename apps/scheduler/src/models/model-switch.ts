import { AppError, championAlias, type ModelSummary, type Store } from '@celeriac/core'
import type { PredictFleet, WarmProgress } from '@celeriac/serving'

export interface SwitchRequest {
  readonly name: string
  /** The alias that the change moves. Null: it sets traffic. */
  readonly alias: string | null
  /** Lists the versions that get requests through the change. */
  readonly findTargets: (before: ModelSummary) => Targets | Promise<Targets>
  readonly isNow: boolean | undefined
  readonly signal: AbortSignal
}
type Targets = readonly (number | undefined)[]
type Loading = WarmProgress & { readonly version: number }

const pageSize = 200

/** Has predict workers load the versions that a change sends requests to, before the change is committed. */
export class ModelSwitch {
  readonly #store: Store
  readonly #fleet: Pick<PredictFleet, 'warm'>
  readonly #waiting = new Map<SwitchRequest, Loading>()

  constructor(store: Store, fleet: Pick<PredictFleet, 'warm'>) {
    this.#store = store
    this.#fleet = fleet
  }

  progressOf(name: string): Loading | undefined {
    return [...this.#waiting].find(([request]) => request.name === name)?.[1]
  }

  /** Returns warnings. Throws CONFLICT_MODEL_NOT_LOADED and CONFLICT_MODEL_CHANGED; the commit finds all other faults. */
  async prepare(request: SwitchRequest): Promise<readonly string[]> {
    const { name, alias, signal } = request
    const before = await this.#store.findModel(name)
    if (before === null) return []
    const versions = [...new Set(await request.findTargets(before))].filter((each) => each !== undefined)
    const ended = new AbortController()
    const stop = AbortSignal.any([signal, ended.signal])
    try {
      const warnings = await Promise.all(versions.map((version) => this.#warm(request, version, stop)))
      if (signal.aborted)
        throw new AppError('CONFLICT_MODEL_NOT_LOADED', 'the request ended before the version was loaded')
      // A change that has waited must not undo a later one, such as an urgent rollback.
      const after = this.#waiting.has(request) ? await this.#store.findModel(name) : null
      const isDone = alias !== null && versions.length === 1 && after?.aliases[alias] === versions[0]
      const isRepeat = isDone && after !== null && (await request.findTargets(after))[0] === versions[0]
      if (after !== null && !isRepeat && describeRoute(after, alias) !== describeRoute(before, alias))
        throw new AppError(
          'CONFLICT_MODEL_CHANGED',
          'the model was changed while the version was loading; check its route, and try again',
          { details: { name } },
        )
      return warnings.flat()
    } finally {
      ended.abort()
      this.#waiting.delete(request)
    }
  }

  async #warm(request: SwitchRequest, version: number, signal: AbortSignal): Promise<readonly string[]> {
    const { name } = request
    const model = await this.#store.findModelVersion({ name, version })
    if (model === null || model.archivedAt !== null) return []
    // Nothing overrides a known failure to load, until a worker has loaded the version after all.
    const hasFailed = 'load_error' in model.deployment
    if (request.isNow === true && !hasFailed)
      return [`version ${version} was not loaded first; its first requests may fail`]
    const problem = await this.#fleet.warm(model.uri, {
      signal,
      onProgress: (progress) => this.#waiting.set(request, { version, ...progress }),
    })
    if (problem === null) return []
    const text = `version ${version} ${problem.text}`
    if (problem.kind !== 'failed') return [`${text}; its first requests may fail`]
    throw new AppError(
      'CONFLICT_MODEL_NOT_LOADED',
      `${text}. Nothing was changed; fix the cause${hasFailed ? '' : ', or switch anyway with --now'}`,
      { details: { name, version } },
    )
  }
}

const describeRoute = ({ aliases, canary, shadow }: ModelSummary, alias: string | null): string =>
  JSON.stringify(alias === null ? [aliases[championAlias], canary, shadow] : [aliases[alias]])

/** Predicts which version answers without a champion, if the versions `excluded` have shares. */
export async function findFallback(
  store: Store,
  name: string,
  excluded: Targets,
): Promise<number | undefined> {
  const { items } = await store.listModelVersions({ name, limit: pageSize })
  return items.find(
    (each) => each.archivedAt === null && !each.deployment['held'] && !excluded.includes(each.version),
  )?.version
}
