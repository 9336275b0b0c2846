import { spawn, type ChildProcess } from 'node:child_process'
import path from 'node:path'
import type { JsonObject } from '@celeriac/core'
import { builtinAlgorithmsDir } from '@celeriac/runtime'

export interface CeleryCommand {
  /** The interpreter of the application's environment. */
  readonly python: string
  readonly env: Readonly<Record<string, string | undefined>>
  /** As in `celery -A`. */
  readonly app: string
  /** Keyword arguments of Celery's `Worker`. The application's settings fill in the rest. */
  readonly options: JsonObject
  /** With this, the application prints to standard error. */
  readonly keepsOutputClean: boolean
}

/** Our package is imported from this installation, whatever version the environment has, and nothing else is. */
const bootstrap = (module: string): string => `
import sys
if sys.version_info < (3, 11):
    sys.exit("this worker needs Python 3.11 or newer, and %s is older" % sys.executable)
sys.path.insert(0, sys.argv[1])
import celeriac
del sys.path[0]
from celeriac.${module} import main
main()`

/** Calls `main` of a module of ours in the application's environment. `ended` resolves with how the process has ended. */
export function spawnPython(
  { python, env, app, options, keepsOutputClean }: CeleryCommand,
  module: string,
  setup: JsonObject,
  pipes: readonly 'pipe'[] = [],
): { readonly child: ChildProcess; readonly ended: Promise<string> } {
  const child = spawn(python, ['-c', bootstrap(module), path.resolve(builtinAlgorithmsDir(), '../..')], {
    env: {
      ...env,
      CELERIAC_CELERY_SETUP: JSON.stringify({ app, options, worker_pid: process.pid, ...setup }),
    },
    stdio: ['ignore', keepsOutputClean ? 2 : 1, 2, ...pipes],
    // Ctrl-C must reach only the worker, which lets the calls finish.
    detached: true,
  })
  const ended = new Promise<string>((resolve) => {
    child.once('error', ({ message }) => resolve(`${message}; name it with --python`))
    child.once('exit', (code, signal) => resolve(signal ? `signal ${signal}` : `exit code ${code}`))
  })
  return { child, ended }
}
