/** The SHA-256 of a file that is being written. Hashing takes a third of an upload's time, so a thread hashes large files. */
import { createHash, type Hash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { hashGrowingFile } from './hash-thread-body.ts'

/** Hashing this much takes about as long as starting a thread. */
const threadBytes = 16 * 1_048_576

interface HashThread {
  readonly worker: Worker
  /** Null if the thread ended without an answer. */
  readonly digest: Promise<string | null>
}

export class GrowingHash {
  readonly #path: string
  #bytes = 0
  /** Null once the file is large. */
  #inline: Hash | null = createHash('sha256')
  #thread: HashThread | null = null

  constructor(path: string) {
    this.#path = path
  }

  /** Call it after the chunk was appended to the file. */
  add(chunk: Buffer): void {
    this.#bytes += chunk.length
    if (this.#inline !== null && this.#bytes > threadBytes) {
      this.#inline = null
      this.#thread = startThread(this.#path)
    }
    this.#inline?.update(chunk)
    this.#thread?.worker.postMessage({ bytes: this.#bytes, isWhole: false }, [])
  }

  /** If the thread has failed, the file is hashed here instead. */
  async digest(): Promise<string> {
    if (this.#inline !== null) return this.#inline.digest('hex')
    this.#thread?.worker.postMessage({ bytes: this.#bytes, isWhole: true }, [])
    const found = (await this.#thread?.digest) ?? null
    await this.close()
    if (found !== null) return found
    const hash = createHash('sha256')
    for await (const chunk of createReadStream(this.#path)) hash.update(chunk as Buffer)
    return hash.digest('hex')
  }

  /** Ends the thread, which closes its file. Idempotent. */
  async close(): Promise<void> {
    this.#inline = null
    await this.#thread?.worker.terminate()
  }
}

/** Returns null if the process may start no more threads. */
function startThread(path: string): HashThread | null {
  try {
    const source = `(${hashGrowingFile.toString()})()`
    const worker = new Worker(source, { eval: true, execArgv: [], workerData: path, name: 'file-hash' })
    const digest = new Promise<string | null>((resolve) => {
      const giveUp = (): void => resolve(null)
      worker.once('message', resolve).on('error', giveUp).once('exit', giveUp)
    })
    return { worker, digest }
  } catch {
    return null
  }
}
