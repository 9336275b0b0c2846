import type { Command } from 'commander'
import { once } from 'node:events'
import type { ExitReason } from './exit-codes.ts'
import type { Io } from './io.ts'

/** What the commands share. */
export interface Cli {
  readonly io: Io
  /**
   * Aborts when the user presses Ctrl-C. Asking for it takes Ctrl-C over: a command that does must end then by itself;
   * the others are ended by the operating system, as usual.
   */
  readonly signal: () => AbortSignal
  /** The command's verdict; `ok` unless it says otherwise. */
  readonly end: (reason: ExitReason) => void
  /** Runs `cleanUp` when the command has ended, also after a fault. */
  readonly defer: (cleanUp: () => Promise<unknown>) => void
}

export type AddCommands = (program: Command, cli: Cli) => void

export interface RemoteFlags {
  readonly server?: string
  readonly token?: string
  readonly context?: string
  readonly team?: string
  readonly dataDir?: string
  readonly config?: string
  readonly json?: boolean
}

/** JSON for programs: one document, stable keys as in the HTTP interface. */
export const printJson = (io: Io, value: unknown): void => io.out(JSON.stringify(value, null, 2))

/** JSON for programs that read a stream: one document per line. */
export const printJsonLine = (io: Io, value: unknown): void => io.out(JSON.stringify(value))

/** Prints the value with `--json`, and otherwise the text or the lines that `describe` makes for people. */
export function printResult(
  io: Io,
  { json }: { readonly json?: unknown },
  value: unknown,
  describe: () => string | Iterable<string>,
): void {
  if (json === true) return printJson(io, value)
  const text = describe()
  for (const line of typeof text === 'string' ? [text] : text) io.out(line)
}

/** Resolves when the user presses Ctrl-C. */
export async function untilAborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort')
}
