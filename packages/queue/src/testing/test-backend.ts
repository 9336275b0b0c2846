import { readyStates, type TaskMeta } from '@celeriac/celery'
import { MemoryBackend, type MemoryBackendOptions } from '../result/memory/memory-backend.ts'
import type { StoredResult } from '../result/result-backend.ts'
import type { OnMeta } from '../result/watchers.ts'

export interface TestBackendOptions extends MemoryBackendOptions {
  readonly hasChords: boolean
  readonly onStored: (meta: TaskMeta) => void
  /** Someone waits for results. The set shrinks as they arrive, and is emptied when the wait ends. */
  readonly onWait: (missing: ReadonlySet<string>) => Promise<void>
}

/** The memory backend, which also reports what is stored and what is waited for. */
export class TestBackend extends MemoryBackend {
  readonly #options: TestBackendOptions

  constructor(options: TestBackendOptions) {
    super(options)
    this.#options = options
    Object.assign(this, { hasChords: options.hasChords })
  }

  override async store(results: readonly StoredResult[]): Promise<void> {
    await super.store(results)
    for (const { meta } of results) this.#options.onStored(meta)
  }

  override async watch(taskIds: readonly string[], onMeta: OnMeta): Promise<() => void> {
    const missing = new Set(taskIds)
    const unwatch = await super.watch(taskIds, (meta) => {
      if (readyStates.has(meta.status)) missing.delete(meta.task_id)
      onMeta(meta)
    })
    const end = (): void => {
      missing.clear()
      unwatch()
    }
    try {
      if (missing.size > 0) await this.#options.onWait(missing)
    } catch (error) {
      end()
      throw error
    }
    return end
  }
}
