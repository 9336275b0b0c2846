import type { IncomingFile } from '@celeriac/artifacts'

/** Bytes that can be read from their beginning any number of times, by one reader at a time. */
export interface Bytes {
  chunks(): AsyncIterable<Buffer>
}

const chunkBytes = 65_536

/** A stream that goes to a file as far as somebody reads it. So a bad upload is refused before its rest arrives. */
export class Spool implements Bytes {
  readonly #file: IncomingFile
  readonly #source: AsyncIterator<Buffer>
  #fault: { readonly error: unknown } | null = null

  constructor(file: IncomingFile, source: AsyncIterable<Buffer>) {
    this.#file = file
    this.#source = source[Symbol.asyncIterator]()
  }

  get bytes(): number {
    return this.#file.bytes
  }

  async *chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; ;) {
      const chunk = at < this.bytes ? await this.#file.read(at, chunkBytes) : await this.#pull()
      if (chunk === null) return
      at += chunk.length
      yield chunk
    }
  }

  /** The file, with the whole stream in it. */
  async whole(): Promise<IncomingFile> {
    for (;;) if ((await this.#pull()) === null) return this.#file
  }

  async discard(): Promise<void> {
    // This is not awaited, because the source may be waiting for a sender that stalls.
    void this.#source.return?.().catch(() => undefined)
    await this.#file.discard()
  }

  async #pull(): Promise<Buffer | null> {
    // A source that has failed says "done" from then on, which the next reader would take for the end of the file.
    if (this.#fault !== null) throw this.#fault.error
    try {
      const next = await this.#source.next()
      if (next.done === true) return null
      await this.#file.write(next.value)
      return next.value
    } catch (error) {
      this.#fault = { error }
      throw error
    }
  }
}

/** The first `length` bytes, or all where there are fewer. */
export async function headOf(file: Bytes, length: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of file.chunks()) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes >= length) break
  }
  return Buffer.concat(chunks, Math.min(bytes, length))
}
