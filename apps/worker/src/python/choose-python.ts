/** Chooses the interpreter for operators and for the SDK. */
import { AppError } from '@celeriac/core'
import { ensureEnvironment, findPython } from './ensure-python.ts'
import {
  explainUnsupported,
  findInterpreters,
  isEquipped,
  isTooOld,
  probe,
  tryCommand,
  type Machine,
} from './interpreters.ts'
import { shownPath, type Installation } from './place.ts'
import { findWheelPython } from './wheel-environment.ts'

type Log = (line: string) => void

/** The installation's environment; else `python3`, if it has every package; else a new environment. */
export async function chooseOperatorPython(
  installation: Installation,
  machine: Machine,
  log: Log,
): Promise<string> {
  const ready = await findOperatorPython(installation, machine)
  return ready ?? (await ensureEnvironment(installation, machine, { log })).python
}

/** Null if an environment has to be created first. */
export async function findOperatorPython(
  installation: Installation,
  machine: Machine,
): Promise<string | null> {
  const own = findWheelPython(installation, machine.env)
  if (own !== null) return own
  const made = await findPython(installation, machine.env)
  if (made !== null) return made.python
  const present = await probe(['python3'], machine)
  return present !== null && isEquipped(present) ? present.executable : null
}

/**
 * The interpreter that compiles a `@dag`. An active environment takes precedence over ours if it can run the SDK, because it
 * has the libraries that the script imports.
 * @throws AppError EXECUTOR_UNAVAILABLE when there is none
 */
export async function chooseSdkPython(
  installation: Installation,
  machine: Machine,
  log: Log,
): Promise<string> {
  const { env, system } = machine
  const { CELERIAC_PYTHON: chosen, VIRTUAL_ENV: venv, CONDA_PREFIX: conda } = env
  if (chosen) return chosen
  const active = (venv && system.pythonInVenv(venv)) || (conda && system.pythonInConda(conda))
  if (active && (await canRunSdk(active, machine))) return active
  const python =
    system.hasOwnEnvironment || findWheelPython(installation, env) !== null
      ? await chooseOperatorPython(installation, machine, log)
      : await findSdkPython(machine)
  if (active)
    log(
      `using ${shownPath(python)}, because the active environment ${await explainUnusable(active, machine)}`,
    )
  return python
}

/** Compiling needs only PyYAML, and Python 3.11, which is also the first to accept -P. */
const canRunSdk = async (python: string, machine: Machine): Promise<boolean> =>
  (await tryCommand(
    [python, '-P', '-c', 'import sys, yaml; sys.exit(sys.version_info < (3, 11))'],
    machine,
  )) !== null

async function explainUnusable(python: string, machine: Machine): Promise<string> {
  const found = await probe([python], machine, [])
  if (found === null) return 'has no Python'
  return isTooOld(found)
    ? `has Python ${found.python}, which is too old`
    : 'lacks PyYAML (pip install PyYAML)'
}

async function findSdkPython(machine: Machine): Promise<string> {
  const found = await findInterpreters(machine)
  const candidates = found.filter((each) => !isTooOld(each)).map((each) => each.executable)
  for (const python of candidates) if (await canRunSdk(python, machine)) return python
  const [best] = candidates
  if (best === undefined) throw await explainUnsupported(found, null, machine)
  throw new AppError('EXECUTOR_UNAVAILABLE', `${best} lacks PyYAML, which the SDK needs`, {
    details: { next: `${machine.system.quote(best)} -m pip install PyYAML` },
  })
}
