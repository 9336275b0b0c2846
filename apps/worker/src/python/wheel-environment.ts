/** A platform that pip installed uses the environment that it is in. The user owns it, so the locks do not apply. */
import { AppError, messageOf } from '@celeriac/core'
import path from 'node:path'
import { requireWheels } from './extras.ts'
import { runPython } from './install-packages.ts'
import { explainUnsupported, isEquipped, probe, type Interpreter, type Machine } from './interpreters.ts'
import type { Installation } from './place.ts'

/** Null for any other installation, even if it has inherited the variable from a wheel's command. */
export const findWheelPython = ({ root }: Installation, env: Machine['env']): string | null =>
  (path.basename(root) === 'celeriac_platform' && env['CELERIAC_WHEEL_PYTHON']) || null

interface WheelSetup {
  readonly base: string | null
  readonly extras: readonly string[]
  readonly log: (line: string) => void
}

/** Adds the extras and any package that is missing. Installed versions stay if they fit. */
export async function completeWheelEnvironment(
  python: string,
  machine: Machine,
  { base, extras, log }: WheelSetup,
): Promise<Interpreter> {
  if (base !== null && base !== python)
    throw new AppError(
      'CONFIG_INVALID',
      `this installation uses the environment of ${python}, and creates no other`,
      {
        details: { next: 'leave out --base-python, or install the wheel with that Python' },
      },
    )
  const found = await probe([python], machine)
  if (found === null) throw await explainUnsupported([], python, machine)
  if (extras.length === 0 && isEquipped(found)) return found
  requireWheels(extras, found.platform)
  log(`installing ${extras.join(', ') || 'missing packages'} for ${python}`)
  await installBesideWheel(
    python,
    extras.map((name) => `--extra=${name === 'spark-connect' ? 'spark' : name}`),
  )
  return (await probe([python], machine)) ?? found
}

/** @param args requirements, and `--extra=NAME` for the extras of pyproject.toml */
export async function installBesideWheel(python: string, args: readonly string[]): Promise<void> {
  await runPython(python, ['-P', '-m', 'celeriac_platform.install', ...args]).catch((error: unknown) => {
    throw new AppError('EXECUTOR_UNAVAILABLE', `packages could not be installed for ${python}`, {
      details: {
        reason: messageOf(error),
        next: 'check that you can write to this environment and reach a package index',
      },
    })
  })
}
