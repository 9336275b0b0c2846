import { isObjectStore, openStore, pathOf, predictionsFolder } from '@celeriac/artifacts'
import { AppError, type Clock } from '@celeriac/core'
import { freeBytesAt } from '@celeriac/runtime'

const mostRemoteBytes = 100 * 1024 ** 3
const hourMs = 3_600_000

/** A full disk would stop all runs, so logs get the same share as exports: half of the available space. */
export class LogSpace {
  readonly #root: string
  readonly #clock: Clock
  readonly #readFree: (path: string) => Promise<number>
  #usedBytes = 0
  #countedAt = -Infinity

  constructor(root: string, clock: Clock, readFree = freeBytesAt) {
    this.#root = root
    this.#clock = clock
    this.#readFree = readFree
  }

  /** Throws STORE_FULL. Listing is slow, so the files of other schedulers are noticed only within an hour. */
  async reserve(bytes: number): Promise<void> {
    const most = isObjectStore(this.#root) ? mostRemoteBytes : await this.#readFree(pathOf(this.#root))
    const fits = (): boolean => this.#usedBytes + bytes <= most
    if (this.#clock.now() - this.#countedAt >= (fits() ? hourMs : hourMs / 12)) {
      let used = 0
      for await (const file of openStore(this.#root).listObjects(predictionsFolder)) used += file.bytes
      this.#usedBytes = used
      this.#countedAt = this.#clock.now()
    }
    if (!fits())
      throw new AppError(
        'STORE_FULL',
        'prediction logs fill their share of the artifact store; lower --keep or --sample with `celeriac models log`',
      )
    this.#usedBytes += bytes
  }
}
