import {
  runServices,
  startTracing,
  type Logger,
  type RunServicesOptions,
  type Service,
} from '@celeriac/runtime'
import type { Cli } from '../cli.ts'
import { processEnv } from '../config.ts'
import { cliVersion } from '../version.ts'
import { isUnderNohup, tolerateLostTerminal } from './terminal.ts'

/** What modules of tasks have left open (connections, timers) does not keep the process when its worker has stopped. */
export const endSoon = (): void => void setTimeout(() => process.exit(), 1_000).unref()

export const readyNote = 'One line, when the service is ready.'

/** See `readySchema` of `json-schemas.ts`. */
export const readyReport = (
  service: string,
  url: string | null,
  more: { name?: string | null; token_file?: string | null },
) => ({
  service,
  version: cliVersion,
  url,
  name: null,
  token_file: null,
  ...more,
})

export async function runUntilStopped(
  name: string,
  services: readonly Service[],
  logger: Logger,
  cli: Cli,
  onStarted: () => void,
  shutdown?: AbortSignal,
  signals: RunServicesOptions['signals'] = process,
): Promise<void> {
  tolerateLostTerminal()
  const tracing = await startTracing(name, cliVersion, processEnv(), logger)
  const outcome = await runServices(services, {
    logger,
    onStarted,
    shutdown,
    signals,
    ignoresHangUp: isUnderNohup(),
  })
  // The exporter would keep the process alive while it retries a collector that is unreachable.
  if (outcome === 'stopped' && (await tracing?.stop()) === false) endSoon()
  if (outcome === 'aborted') cli.end('interrupted')
}
