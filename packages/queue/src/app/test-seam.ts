import type { OutgoingMessage } from '@celeriac/core'
import type { CeleriacOptions } from './app-options.ts'
import type { EmbeddedWorker } from './embedded-workers.ts'

/** Names the method through which `celeriac/testing` reaches an application. Test runners may load this module twice. */
export const testSeam: unique symbol = Symbol.for('celeriac.testSeam')

/** Replacements for the parts of an application that no option controls. */
export interface Substitutes {
  /** Takes the messages of `applyAsync({ tx })` instead of the outbox table. */
  writeOutbox(tx: unknown, messages: readonly OutgoingMessage[]): Promise<void>
  /** Answers `app.worker()`. */
  startWorker(): Promise<EmbeddedWorker>
}

/** @internal */
export interface TestSeam {
  readonly options: CeleriacOptions
  /** Whether the application has opened, or is opening, a connection since its last `stop`. */
  readonly isInUse: boolean
  /** Rebuilds every connection from these options. The application must not be in use. */
  reconfigure(options: CeleriacOptions, substitutes: Substitutes | null): void
}
