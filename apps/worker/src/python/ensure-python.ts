/**
 * The Python environment of an installation: a virtual environment with the versions of `requirements.lock`. It is made where
 * something first needs it, finished where a process was interrupted, and brought up to date when the versions change.
 *
 * One builder at a time, by a lock of the kernel; the others wait and use what it made. A stamp, removed first and written
 * last, says that an environment is finished.
 */
import { AppError, messageOf } from '@celeriac/core'
import { access, mkdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { extraNamed, extrasInTests } from './extras.ts'
import { withFileLock, type FileLock } from './file-lock.ts'
import { installPackages, runPython } from './install-packages.ts'
import {
  isEquipped,
  minimum,
  probe,
  suitableInterpreters,
  type Interpreter,
  type Interpreters,
} from './interpreters.ts'
import {
  environmentDirectories,
  firstWritable,
  readInstallation,
  shownPath,
  type Installation,
} from './place.ts'
import { finishedEnvironment, readStamp, stampPath, writeStamp, type Stamp } from './stamp.ts'

export interface PythonEnvironment {
  /** The interpreter. */
  readonly python: string
  /** `system`: one that had the packages already, because none could be fetched. */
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
  const { env, log, base = null, forTests = false, extras = [] } = options
  const testing = forTests ? ['test' as const, ...extrasInTests] : []
  const installation = await readInstallation([...new Set([...testing, ...extras.map(extraNamed)])])
  const directories = environmentDirectories(installation, env)
  const asked = base !== null && directories.some((each) => base === pythonIn(each)) ? null : base
  const wish = { asked, forTests, hasExtras: extras.length > 0 }
  const ready = await findFinished(directories, installation, wish)
  if (ready !== null) return ready
  const interpreters = await suitableInterpreters(asked)
  const directory = await firstWritable(directories)
  if (directory === null)
    throw new AppError('EXECUTOR_UNAVAILABLE', 'there is no writable directory for the Python environment', {
      details: { tried: [...directories], next: 'set XDG_CACHE_HOME to a writable directory' },
    })
  const python = interpreters[0].executable
  const onWait = (): void => log('waiting for another process that is creating the Python environment')
  return withFileLock(`${directory}.lock`, { python, onWait }, async (lock) => {
    const made = await findFinished([directory], installation, wish)
    return made ?? build(directory, installation, { wish, interpreters, lock, log })
  })
}

/** The finished environment, if there is one. */
export async function findPython(
  env: Readonly<Record<string, string | undefined>>,
): Promise<PythonEnvironment | null> {
  const installation = await readInstallation()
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

const pythonIn = (directory: string): string => path.join(directory, 'bin', 'python')
const markerIn = (directory: string): string => path.join(directory, '.celeriac-venv')
const exists = (file: string): Promise<boolean> =>
  access(file).then(
    () => true,
    () => false,
  )

interface Build {
  readonly wish: Wish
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
  // A second one, for Debian has interpreters without `venv`.
  for (const base of interpreters.slice(0, 2)) {
    try {
      return await makeEnvironment(directory, installation, { ...parts, base })
    } catch (error) {
      failures.push(`${base.executable}: ${messageOf(error)}`)
    }
  }
  const equipped = interpreters.find((each) => isEquipped(each, wish.forTests))
  if (equipped === undefined || wish.hasExtras) throw notMade(installation, failures, interpreters[0])
  const { executable, scikit_learn: scikitLearn } = equipped
  log(`packages could not be fetched; using ${executable}, which has scikit-learn ${scikitLearn}`)
  const stamp = {
    hashes: installation.hashes,
    source: 'system' as const,
    python: executable,
    sources: installation.sources,
    asked_for: wish.asked,
    versions: equipped,
  }
  return environmentOf(await writeStamp(directory, stamp), installation)
}

async function makeEnvironment(
  directory: string,
  installation: Installation,
  { wish, base, lock, log }: Build & { readonly base: Interpreter },
): Promise<PythonEnvironment> {
  const python = pythonIn(directory)
  const { hashes, requirements, root } = installation
  const isOwn = path.dirname(directory) === root
  const sources = isOwn ? installation.sources : null
  const previous = await readStamp(directory)
  const isReusable =
    previous?.source === 'venv' &&
    previous.sources === sources &&
    (await probe(python))?.python === base.python
  await rm(stampPath(directory), { force: true })
  // One that was cut short, was moved, or is of another Python. What somebody else made there is not ours to delete.
  if (!isReusable && (await exists(markerIn(directory))))
    await rm(directory, { recursive: true, force: true })
  log(`creating the Python environment ${shownPath(directory)} with Python ${base.python}; this happens once`)
  if (!(await exists(python))) {
    await mkdir(directory, { recursive: true })
    await writeFile(markerIn(directory), 'made by Celeriac; safe to delete\n')
    await runPython(base.executable, ['-m', 'venv', directory], { lock })
  }
  await installPackages(python, requirements, { lock, log })
  if (sources !== null) await importSources(python, sources, lock)
  const versions = await probe(python)
  if (versions === null || !isEquipped(versions, wish.forTests))
    throw new Error(`pip succeeded, but scikit-learn ${minimum.scikitLearn}, pandas or pyarrow are missing`)
  const stamp = {
    hashes: { ...(isReusable ? previous.hashes : {}), ...hashes },
    source: 'venv' as const,
    python,
    sources,
    asked_for: wish.asked,
    versions,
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

function notMade(
  { requirements }: Installation,
  failures: readonly string[],
  { executable }: Interpreter,
): AppError {
  const isWithoutVenv = failures.some((failure) => /ensurepip|No module named venv/.test(failure))
  return new AppError('EXECUTOR_UNAVAILABLE', 'the Python environment could not be created', {
    details: {
      reason: failures.join('; '),
      next: isWithoutVenv
        ? 'apt install python3-venv, then celeriac setup'
        : `with access to a package index: celeriac setup; or, where ${executable} may have packages of its own: ${executable} -m pip install --requirement ${requirements.join(' --requirement ')}, then CELERIAC_PYTHON=${executable}`,
    },
  })
}
