import { processEnv } from './config.ts'
import { exitCodes } from './exit-codes.ts'
import { processIo } from './io.ts'
import { runCommandLine, type BuildProgram, type Interrupt } from './program.ts'

/** Ctrl-C, taken over from the first time that a command asks for it. */
function processInterrupt(): Interrupt {
  let controller: AbortController | null = null
  const open = (): AbortController => {
    const opened = new AbortController()
    // The listener stays, because the live screen's library ends the process if it finds no other. A second Ctrl-C ends it.
    const interrupt = (): void => {
      if (!opened.signal.aborted) return opened.abort()
      process.off('SIGINT', interrupt).kill(process.pid, 'SIGINT')
    }
    process.on('SIGINT', interrupt)
    return opened
  }
  return {
    signal: () => (controller ??= open()).signal,
    isInterrupted: () => controller?.signal.aborted ?? false,
  }
}

/** Runs the command line of this process and returns its exit code. */
export async function runProcess(build?: BuildProgram): Promise<number> {
  const context = { io: processIo(processEnv()), interrupt: processInterrupt() }
  const code = await runCommandLine(process.argv.slice(2), context, build)
  const mayHaveImported = ['task', 'queue', 'schedules'].includes(process.argv[2] ?? '')
  // A task module may have left timers or connections, which would keep the process alive.
  if (code === exitCodes.config.code || mayHaveImported)
    setTimeout(() => process.stdout.write('', () => process.exit(code)), 1_000).unref()
  return code
}
