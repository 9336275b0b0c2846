/** The SHA-256 of a file that is being written. Hashing takes a third of an upload's time, so a thread hashes large files. */
import { createHash, type Hash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { Worker } from 'node:worker_threads'

/** Hashing this much takes about as long as starting a thread. */
const threadBytes = 16 * 1_048_576

/**
 * The thread reads the file back from the page cache, so no chunks pile up in memory when it falls behind. It is plain
 * JavaScript, so that it runs the same from sources, compiled files and bundles.
 */
const threadSource = `
const { openSync, readSync } = require('node:fs')
const { parentPort, workerData } = require('node:worker_threads')
const hash = require('node:crypto').createHash('sha256')
const file = openSync(workerData, 'r')
const buffer = Buffer.alloc(262144)
let at = 0
parentPort.on('message', ({ bytes, isWhole }) => {
  while (at < bytes) {
    const length = readSync(file, buffer, 0, Math.min(buffer.length, bytes - at), at)
    if (length === 0) throw new Error('the file is shorter than what was written')
    hash.update(buffer.subarray(0, length))
    at += length
  }
  if (isWhole) parentPort.postMessage(hash.digest('hex'))
})`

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
    const worker = new Worker(threadSource, { eval: true, execArgv: [], workerData: path, name: 'file-hash' })
    const digest = new Promise<string | null>((resolve) => {
      const giveUp = (): void => resolve(null)
      worker.once('message', resolve).on('error', giveUp).once('exit', giveUp)
    })
    return { worker, digest }
  } catch {
    return null
  }
}
