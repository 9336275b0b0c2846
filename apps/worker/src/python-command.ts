import { acceptsRelayedSpans, builtinAlgorithmsDir, systemClock } from '@celeriac/runtime'
import { fileUrlOf, isBelow } from '@celeriac/artifacts'
import type { PythonCommand } from '@celeriac/executors'
import { pythonSystem } from '@celeriac/runtime/system'
import path from 'node:path'
import { inheritedEnvironment } from './config.ts'
import { chooseOperatorPython, chooseSdkPython, findOperatorPython } from './python/choose-python.ts'
import { DeferredPython } from './python/deferred-python.ts'
import { findPython } from './python/ensure-python.ts'
import { explainUnsupported, isTooOld, probe, type Machine } from './python/interpreters.ts'
import { readInstallation, shownPath } from './python/place.ts'
import { findWheelPython } from './python/wheel-environment.ts'

export type { DeferredPython }

const thisMachine = (): Machine => ({ env: inheritedEnvironment(), system: pythonSystem() })

/**
 * How the Python processes are started. The package `celeriac` is found by PYTHONPATH, so that any interpreter with the
 * scientific stack will do. With a data directory the processes are started by `celeriac.confined`, which hides its token,
 * logins and database from them where the system can.
 * @param log told, line by line, when the Python environment has to be made first, which takes a minute or so
 * @throws AppError EXECUTOR_UNAVAILABLE when there is no interpreter, and no environment can be made
 */
export async function pythonCommand(
  config: {
    readonly python: string | null
    readonly algorithmsDir: string | null
    readonly dataDir?: string
    readonly artifactUrl?: string | null
    readonly environmentsDir?: string | null
    readonly environmentsMib?: number
    /** Steps link their MLflow runs to it. */
    readonly publicUrl?: string | null
  },
  log: (line: string) => void = () => undefined,
): Promise<PythonCommand> {
  const sources = path.resolve(builtinAlgorithmsDir(), '../..')
  const inherited = inheritedEnvironment()
  const dataDir = confinedDataDir(config)
  const { environmentsDir = null, environmentsMib } = config
  const searched = [sources, inherited['PYTHONPATH']].filter((entry) => entry !== undefined && entry !== '')
  return {
    command: config.python ?? (await chooseOperatorPython(await readInstallation(), thisMachine(), log)),
    ...(dataDir === null ? {} : { args: ['-P', '-m', 'celeriac.confined'] }),
    env: {
      ...inherited,
      PYTHONPATH: searched.join(path.delimiter),
      ...(acceptsRelayedSpans() ? { CELERIAC_RELAY_SPANS: '1' } : {}),
      ...(dataDir === null ? {} : { CELERIAC_CONFINED_DATA_DIR: dataDir }),
      ...(config.algorithmsDir === null ? {} : { CELERIAC_ALGORITHMS_DIR: config.algorithmsDir }),
      ...(config.publicUrl ? { CELERIAC_PUBLIC_URL: config.publicUrl } : {}),
      ...(environmentsDir === null ? {} : { CELERIAC_ENVIRONMENTS_DIR: path.resolve(environmentsDir) }),
      ...(environmentsMib === undefined ? {} : { CELERIAC_ENVIRONMENTS_MIB: String(environmentsMib) }),
    },
  }
}

/** The interpreter for operators, or null if an environment has to be created first. */
export async function findReadyPython(): Promise<string | null> {
  return findOperatorPython(await readInstallation(), thisMachine())
}

/** Each build looks for interpreters again, so it finds a Python that was installed after the start. */
export function deferPython(log: (line: string) => void): DeferredPython {
  return new DeferredPython(async (onProgress, signal) => {
    const report = (line: string): void => {
      log(line)
      onProgress(line)
    }
    return chooseOperatorPython(await readInstallation(), { ...thisMachine(), signal }, report)
  }, systemClock)
}

/** Null: there is none, or its artifacts lie in it under a name of their own, which may not exist yet. */
function confinedDataDir({
  dataDir,
  artifactUrl = null,
}: {
  readonly dataDir?: string
  readonly artifactUrl?: string | null
}): string | null {
  if (dataDir === undefined) return null
  return artifactUrl !== null && isBelow(fileUrlOf(dataDir), artifactUrl) ? null : path.resolve(dataDir)
}

/**
 * The interpreter that compiles a `@dag` on this machine.
 * @throws AppError EXECUTOR_UNAVAILABLE when there is none
 */
export async function findDagCompiler(log: (line: string) => void): Promise<string> {
  return chooseSdkPython(await readInstallation(), thisMachine(), log)
}

/** An interpreter for checks that are not worth making an environment for. It may not exist. */
export async function findPresentPython(): Promise<string> {
  const { env } = thisMachine()
  const installation = await readInstallation()
  return (
    env['CELERIAC_PYTHON'] ||
    (findWheelPython(installation, env) ?? (await findPython(installation, env))?.python ?? 'python3')
  )
}

export const isPythonMissing = (command: string): Promise<boolean> =>
  probe([command], thisMachine(), []).then((found) => found === null || isTooOld(found))

/**
 * Names an interpreter for the user, as in `Python 3.11.7 (.venv/bin/python)`.
 * @throws AppError EXECUTOR_UNAVAILABLE when it is too old
 */
export async function describePython(command: string): Promise<string> {
  const machine = thisMachine()
  const found = await probe([command], machine, [])
  // A wrapper script may run operators without answering the probe.
  if (found === null) return `${command} as Python`
  if (isTooOld(found)) throw await explainUnsupported([found], command, machine)
  return `Python ${found.python} (${shownPath(found.executable)})`
}
