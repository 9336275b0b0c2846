/**
 * The calls that a prefork child has been sent. It starts one only after it has read that call's ticket from a named pipe.
 * Node.js can read the same pipe, so each ticket goes to exactly one of the two. A call can thus be taken back from a child
 * that is busy, without its help.
 */
import { closeSync, constants, openSync, readSync, unlinkSync, writeSync } from 'node:fs'
import type { Socket } from 'node:net'

const ticketBytes = 4
/** The tickets of one child fit into a single atomic write to a pipe, which POSIX guarantees up to 512 bytes. */
export const mostTickets = 64

export class ChildInbox {
  readonly #socket: Socket
  readonly #tickets = Buffer.alloc(mostTickets * ticketBytes)
  #pipe: number | null
  #frames: (readonly Uint8Array[])[] = []
  #lastTicket = 0

  /** The child has made the pipe at `path`. */
  constructor(socket: Socket, path: string) {
    this.#socket = socket
    this.#pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK)
    unlinkSync(path)
  }

  /** Adds a call, which leaves with the others of this turn of the event loop. Gives its ticket. */
  add(encode: (ticket: number) => readonly Uint8Array[]): number {
    const ticket = (this.#lastTicket + 1) % 2 ** 32
    const frame = encode(ticket)
    this.#lastTicket = ticket
    this.#tickets.writeUInt32BE(ticket, this.#frames.length * ticketBytes)
    if (this.#frames.push(frame) === 1) setImmediate(this.flush)
    return ticket
  }

  readonly flush = (): void => {
    const frames = this.#frames
    if (frames.length === 0) return
    this.#frames = []
    if (this.#pipe === null) return
    this.#socket.cork()
    for (const parts of frames) for (const part of parts) this.#socket.write(part)
    this.#socket.uncork()
    writeSync(this.#pipe, this.#tickets, 0, frames.length * ticketBytes)
  }

  /** Sends the batch at once if it begins with this ticket. */
  flushUpTo(ticket: number): void {
    if (this.#frames.length > 0 && this.#tickets.readUInt32BE(0) === ticket) this.flush()
  }

  /** Takes back the tickets that the child has not read, except `kept`. It will never start their calls. */
  recall(kept: number | undefined): ReadonlySet<number> {
    this.flush()
    const recalled = new Set<number>()
    const length = this.#read()
    for (let at = 0; at < length; at += ticketBytes) recalled.add(this.#tickets.readUInt32BE(at))
    if (kept !== undefined && recalled.delete(kept) && this.#pipe !== null) {
      this.#tickets.writeUInt32BE(kept)
      writeSync(this.#pipe, this.#tickets, 0, ticketBytes)
    }
    return recalled
  }

  /** The child exits when it has no ticket left. */
  close(): void {
    this.flush()
    if (this.#pipe !== null) closeSync(this.#pipe)
    this.#pipe = null
    this.#socket.end()
  }

  #read(): number {
    try {
      return this.#pipe === null ? 0 : readSync(this.#pipe, this.#tickets, 0, this.#tickets.length, null)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0
      throw error
    }
  }
}
