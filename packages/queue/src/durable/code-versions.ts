/** Tells newer code from older. The store lists the versions of each durable task in the order in which workers first had them. */
import { AppError } from '@celeriac/core'
import type { RegisteredTask } from '../worker/plain/app/registered-task.ts'
import type { AppJournal } from '../journal/app-journal.ts'
import { dayMs, digest } from './journal-records.ts'
import { SourceFiles } from './source-files.ts'
import { SourceNames } from './source-names.ts'

const keepMs = 400 * dayMs

export interface CodeVersion {
  /** Newer code has a higher number. */
  readonly version: number
  /** The fingerprint of the handler and the schema, which is all that a worker of 0.6.0 compares. */
  readonly code: string
  /** The fingerprint of those and of all source files. It identifies equal code even if the store has numbered it again. */
  readonly source: string
}

export interface KnownCode extends CodeVersion {
  readonly names: SourceNames
}

export class CodeVersions {
  readonly #files = new SourceFiles()
  readonly #journal: AppJournal
  readonly #known = new WeakMap<RegisteredTask, Promise<KnownCode>>()

  constructor(journal: AppJournal) {
    this.#journal = journal
  }

  /** Only the first call for a task asks the store. @throws what the store throws */
  find(task: RegisteredTask): Promise<KnownCode> {
    const known = this.#known.get(task)
    if (known !== undefined) return known
    const registered = this.#register(task)
    this.#known.set(task, registered)
    registered.catch(() => this.#known.delete(task))
    return registered
  }

  async #register(task: RegisteredTask): Promise<KnownCode> {
    const files = this.#files.collect(task.declaringFiles ?? [])
    const sources = files.map((file) => file.digest).sort()
    const code = task.fingerprint?.() ?? 'stub'
    const own = { name: digest(code, sources.join()), value: '' }
    const write = { key: `code:${digest(task.name)}`, run: 'code', entries: [own], keepMs }
    const { entries } = await this.#journal.write({ ...write, action: 'open' })
    // The time keeps the numbers growing if the list is lost, and the position orders versions of one instant.
    const position = entries.findIndex(({ name }) => name === own.name)
    const { at } = entries[position] ?? {}
    if (at === undefined) throw new AppError('STORE_UNAVAILABLE', 'Redis is full; raise maxmemory')
    return { version: at + position, code, source: own.name, names: new SourceNames(files) }
  }
}
