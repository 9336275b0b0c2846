/**
 * The Python environment of an installation: a virtual environment with the versions of `requirements.lock`. It is made where
 * something first needs it, finished where a process was interrupted, and brought up to date when the versions change.
 *
 * One builder at a time, by a lock of the kernel; the others wait and use what it made. A stamp, removed first and written
 * last, says that an environment is finished.
 */
import { AppError, messageOf } from '@celeriac/core'
import { pythonSystem } from '@celeriac/runtime/system'
import { access, mkdir, realpath, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { inheritedEnvironment } from '../config.ts'
import { extraNamed, extrasInTests, requireWheels } from './extras.ts'
import { withFileLock, type FileLock } from './file-lock.ts'
import { installPackages, runPython } from './install-packages.ts'
import {
  isEquipped,
  listMissing,
  minorVersion,
  probe,
  suitableInterpreters,
  type Interpreter,
  type Interpreters,
  type Machine,
} from './interpreters.ts'
import {
  environmentDirectories,
  firstWritable,
  readInstallation,
  shownPath,
  type Installation,
} from './place.ts'
import { finishedEnvironment, readStamp, stampPath, writeStamp, type Stamp } from './stamp.ts'
import { completeWheelEnvironment, findWheelPython } from './wheel-environment.ts'

export interface PythonEnvironment {
  /** The interpreter. */
  readonly python: string
  /** `system`: one that had the packages already, because none could be fetched, or because the wheel is installed there. */
  readonly source: 'venv' | 'system'
  readonly versions: Stamp['versions']
  /** To be merged into the environment of what is started with it, so that it finds the package `celeriac`. */
  readonly env: Readonly<Record<string, string>>
}

export interface EnsureOptions {
  /** Where XDG_CACHE_HOME is looked up. */
  readonly env: Readonly<Record<string, string | undefined>>
  /** Told what is done, line by line; nothing where nothing is to do. */
  readonly log: (line: string) => void
  /** Interpreter that the environment is to be made with. @default the best that is found */
  readonly base?: string | null
  /** With what the project's own tests need; in a checkout only. */
  readonly forTests?: boolean
  /** Names of the extras to add. Those that the environment has already stay in it. */
  readonly extras?: readonly string[]
}

interface Wish {
  readonly asked: string | null
  readonly forTests: boolean
  readonly hasExtras: boolean
}

/**
 * The finished environment; it is made first where there is none.
 * @throws AppError EXECUTOR_UNAVAILABLE when it cannot be made; `details.next` is the command that helps
 */
export async function ensurePython(options: EnsureOptions): Promise<PythonEnvironment> {
  const { env, forTests = false, extras = [] } = options
  const testing = forTests ? ['test' as const, ...extrasInTests] : []
  const installation = await readInstallation([...new Set([...testing, ...extras.map(extraNamed)])])
  const machine = { env: { ...inheritedEnvironment(), ...env }, system: pythonSystem() }
  return ensureEnvironment(installation, machine, options)
}

/** As `ensurePython`, for a given installation and machine. */
export async function ensureEnvironment(
  installation: Installation,
  machine: Machine,
  { log, base = null, forTests = false, extras = [] }: Omit<EnsureOptions, 'env'>,
): Promise<PythonEnvironment> {
  const own = findWheelPython(installation, machine.env)
  if (own !== null) {
    const versions = summarizeVersions(await completeWheelEnvironment(own, machine, { base, extras, log }))
    return { python: own, source: 'system', versions, env: { PYTHONPATH: installation.sources } }
  }
  const directories = environmentDirectories(installation, machine.env)
  const asked =
    base !== null && directories.some((each) => base === machine.system.pythonInVenv(each)) ? null : base
  const wish = { asked, forTests, hasExtras: extras.length > 0 }
  const ready = await findFinished(directories, installation, wish)
  if (ready !== null) {
    // The environment of the tests has the lock of an extra even where its markers leave everything out.
    if (wish.hasExtras) requireWheels(extras, (await probe([ready.python], machine, []))?.platform ?? '')
    return ready
  }
  const interpreters = await suitableInterpreters(asked, machine)
  requireWheels(extras, interpreters[0].platform)
  const directory = await firstWritable(directories)
  if (directory === null)
    throw new AppError('EXECUTOR_UNAVAILABLE', 'there is no writable directory for the Python environment', {
      details: { tried: [...directories], next: 'set XDG_CACHE_HOME to a writable directory' },
    })
  const python = interpreters[0].executable
  const onWait = (): void => log('waiting for another process that is creating the Python environment')
  return withFileLock(`${directory}.lock`, { python, onWait, signal: machine.signal }, async (lock) => {
    const made = await findFinished([directory], installation, wish)
    return made ?? build(directory, installation, { wish, machine, interpreters, lock, log })
  })
}

/** The finished environment, if there is one. */
export async function findPython(
  installation: Installation,
  env: Readonly<Record<string, string | undefined>>,
): Promise<PythonEnvironment | null> {
  const wish = { asked: null, forTests: false, hasExtras: false }
  return findFinished(environmentDirectories(installation, env), installation, wish)
}

async function findFinished(
  directories: readonly string[],
  installation: Installation,
  wish: Wish,
): Promise<PythonEnvironment | null> {
  for (const directory of directories) {
    const stamp = await finishedEnvironment(directory, installation, wish)
    if (stamp !== null) return environmentOf(stamp, installation)
  }
  return null
}

const environmentOf = (stamp: Stamp, { sources }: Installation): PythonEnvironment => ({
  python: stamp.python,
  source: stamp.source,
  versions: stamp.versions,
  env: stamp.source === 'venv' && stamp.sources !== null ? {} : { PYTHONPATH: sources },
})

/** The versions that `celeriac setup` reports. */
function summarizeVersions({ python, executable, packages }: Interpreter): Stamp['versions'] {
  const names = ['scikit-learn', 'pandas', 'pyarrow', 'numpy', 'joblib', 'pytest', 'jsonschema', 'hypothesis']
  return {
    python,
    executable,
    ...Object.fromEntries(names.map((name) => [name.replace('-', '_'), packages[name]])),
  }
}

const markerIn = (directory: string): string => path.join(directory, '.celeriac-venv')
const exists = (file: string): Promise<boolean> =>
  access(file).then(
    () => true,
    () => false,
  )

interface Build {
  readonly wish: Wish
  readonly machine: Machine
  readonly interpreters: Interpreters
  readonly lock: FileLock
  readonly log: (line: string) => void
}

async function build(
  directory: string,
  installation: Installation,
  parts: Build,
): Promise<PythonEnvironment> {
  const { wish, interpreters, log } = parts
  const failures: string[] = []
  // The first may be a broken build, such as one without SSL. One without `venv` is no alternative.
  const [best, second] = interpreters
  for (const base of second?.canCreateVenv ? [best, second] : [best]) {
    try {
      return await makeEnvironment(directory, installation, { ...parts, base })
    } catch (error) {
      parts.lock.signal?.throwIfAborted()
      failures.push(`${base.executable}: ${messageOf(error)}`)
    }
  }
  const equipped = interpreters.find((each) => isEquipped(each, wish.forTests))
  if (equipped === undefined || wish.hasExtras)
    throw new AppError('EXECUTOR_UNAVAILABLE', 'the Python environment could not be created', {
      details: { reason: failures.join('; '), next: suggestRemedy(installation, failures, parts) },
    })
  const { executable, packages } = equipped
  log(
    `packages could not be fetched; using ${executable}, which has scikit-learn ${packages['scikit-learn']}`,
  )
  const stamp = {
    hashes: installation.hashes,
    source: 'system' as const,
    python: executable,
    sources: installation.sources,
    asked_for: wish.asked,
    versions: summarizeVersions(equipped),
  }
  return environmentOf(await writeStamp(directory, stamp), installation)
}

async function makeEnvironment(
  directory: string,
  installation: Installation,
  { wish, machine, base, lock, log }: Build & { readonly base: Interpreter },
): Promise<PythonEnvironment> {
  const python = machine.system.pythonInVenv(directory)
  const { hashes, requirements, root } = installation
  const isOwn = path.dirname(directory) === root
  const sources = isOwn ? installation.sources : null
  const previous = await readStamp(directory)
  const isReusable =
    previous?.source === 'venv' &&
    previous.sources === sources &&
    (await probe([python], machine, []))?.python === base.python
  await rm(stampPath(directory), { force: true })
  // One that was cut short, was moved, or is of another Python. What somebody else made there is not ours to delete.
  if (!isReusable && (await exists(markerIn(directory))))
    await rm(directory, { recursive: true, force: true })
  log(`creating the Python environment ${shownPath(directory)} with Python ${base.python}; this happens once`)
  if (!(await exists(python))) {
    if (!base.canCreateVenv) throw new Error('the module venv or ensurepip is missing')
    await mkdir(directory, { recursive: true })
    await writeFile(markerIn(directory), 'made by Celeriac; safe to delete\n')
    // Started through a link, a Python from uv can make environments that do not find the standard library.
    await runPython(await realpath(base.executable), ['-m', 'venv', directory], { lock })
  }
  await installPackages(python, requirements, { lock, log })
  if (sources !== null) await importSources(python, sources, lock)
  const made = await probe([python], machine)
  if (made === null) throw new Error(`${python} does not start`)
  const missing = listMissing(made, wish.forTests)
  if (missing.length > 0) throw new Error(`pip succeeded, but these are missing: ${missing.join(', ')}`)
  const stamp = {
    hashes: { ...(isReusable ? previous.hashes : {}), ...hashes },
    source: 'venv' as const,
    python,
    sources,
    asked_for: wish.asked,
    versions: summarizeVersions(made),
  }
  log('the Python environment is ready')
  return environmentOf(await writeStamp(directory, stamp), installation)
}

/** So that `celery`, `pytest` and others of the environment import `celeriac` too. */
async function importSources(python: string, sources: string, lock: FileLock): Promise<void> {
  const script = 'import sysconfig; print(sysconfig.get_path("purelib"))'
  const packages = await runPython(python, ['-c', script], { lock })
  await writeFile(path.join(packages.trim(), 'celeriac.pth'), `${sources}\n`)
}

function suggestRemedy(
  { requirements }: Installation,
  failures: readonly string[],
  { interpreters, machine }: Build,
): string {
  const [best] = interpreters
  if (!best.canCreateVenv) {
    // python3-venv serves only the distribution's default version.
    const isDefault = interpreters.some((each) => path.basename(each.executable) === 'python3')
    return `apt install python${isDefault ? '3' : minorVersion(best)}-venv`
  }
  // pip lists other versions only if it reached an index.
  if (failures.some((failure) => /\(from versions: \d/.test(failure)))
    return `your package index has no wheel of this release for ${best.platform}; use a complete index, and macOS 14 or Linux with glibc 2.28, or newer`
  const { quote } = machine.system
  const python = quote(best.executable)
  const files = requirements.map((file) => `--requirement ${quote(file)}`).join(' ')
  return `with access to a package index: celeriac setup; or, where ${python} may have packages of its own: ${python} -m pip install ${files}, then CELERIAC_PYTHON=${python}`
}
