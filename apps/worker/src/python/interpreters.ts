import { AppError } from '@celeriac/core'
import { findHomeFolder } from '@celeriac/runtime'
import type { PythonSystem } from '@celeriac/runtime/system'
import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import { z } from 'zod'

/** The Python versions for which the locks have wheels. A newer one works only if it has the packages already. */
export const supportedVersions = ['3.11', '3.12', '3.13', '3.14'] as const

const [oldest] = supportedVersions
const newest = supportedVersions.at(-1) ?? oldest

/** The oldest release of each package that the operators and the SDK need. A test compares this with pyproject.toml. */
export const neededPackages = {
  cloudpickle: '2.2',
  duckdb: '2',
  fsspec: '2023.1',
  joblib: '1.2',
  numpy: '1.23',
  obstore: '0.12',
  packaging: '23',
  pandas: '1.5',
  psycopg: '3.3.11',
  pyarrow: '14',
  PyMySQL: '1.2',
  PyYAML: '6',
  'scikit-learn': '1.3',
  skops: '0.10',
  threadpoolctl: '3',
  urllib3: '2',
  uv: '0.13',
} as const

const testPackages = { pytest: '7', jsonschema: '4.17', hypothesis: '6.60' } as const

/** Where interpreters are looked for. */
export interface Machine {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly system: PythonSystem
  /** Ends the build of an environment. */
  readonly signal?: AbortSignal | undefined
}

const interpreterSchema = z.object({
  python: z.string(),
  executable: z.string(),
  platform: z.string(),
  /** Debian ships `ensurepip`, which `venv` needs, in a package of its own. */
  canCreateVenv: z.boolean(),
  /** The versions of the packages that matter here; null: not installed. */
  packages: z.record(z.string(), z.string().nullable()),
})

/** A Python on this machine. */
export type Interpreter = z.infer<typeof interpreterSchema>

// It must run on versions that are too old as well, so that messages can name them.
const probeScript = `
import importlib.util, json, platform, sys
def version(name):
    try: return importlib.import_module("importlib.metadata").version(name)
    except Exception: return None
print(json.dumps({
    "python": "%d.%d.%d" % sys.version_info[:3],
    "executable": sys.executable,
    "platform": sys.platform + " " + platform.machine(),
    "canCreateVenv": all(map(importlib.util.find_spec, ("venv", "ensurepip"))),
    "packages": {name: version(name) for name in sys.argv[1:]},
}))
`

/** The standard output of a command, or null if it fails. */
export async function tryCommand(
  [file = '', ...args]: readonly string[],
  { env }: Machine,
): Promise<string | null> {
  try {
    return (await promisify(execFile)(file, args, { env, timeout: 60_000 })).stdout
  } catch {
    return null
  }
}

/**
 * Null when it does not start: it is not there, or a shim for a version that is not installed.
 * @param packages the packages to look up, which takes most of the time
 */
export async function probe(
  command: readonly string[],
  machine: Machine,
  packages: readonly string[] = Object.keys({ ...neededPackages, ...testPackages }),
): Promise<Interpreter | null> {
  const output = await tryCommand([...command, '-I', '-c', probeScript, ...packages], machine)
  try {
    return interpreterSchema.parse(JSON.parse(output ?? ''))
  } catch {
    return null
  }
}

/** Every Python on PATH or installed by uv, the best first. */
export async function findInterpreters(machine: Machine): Promise<readonly Interpreter[]> {
  const names = supportedVersions.map((version) => `python${version}`)
  // uv's folder is often not on PATH.
  const folder = machine.env['UV_PYTHON_BIN_DIR'] || uvFolder(machine)
  const commands = [
    ...names.map((name) => [name]),
    ...machine.system.commands,
    ...names.map((name) => [path.join(folder, name)]),
  ]
  const probed = await Promise.all(commands.map((command) => probe(command, machine)))
  return [...new Map(probed.filter((each) => each !== null).map((each) => [each.executable, each])).values()]
}

/** https://docs.astral.sh/uv/reference/storage/#executable-directory */
function uvFolder({ env }: Machine): string {
  const data = env['XDG_DATA_HOME'] || path.join(env['HOME'] || findHomeFolder(), '.local', 'share')
  return env['XDG_BIN_HOME'] || path.join(data, '..', 'bin')
}

/** At least one, the best first. */
export type Interpreters = readonly [Interpreter, ...Interpreter[]]

/**
 * The interpreters that an environment can be made with, the best first; with `asked` that one alone.
 * @throws AppError EXECUTOR_UNAVAILABLE when there is none
 */
export async function suitableInterpreters(asked: string | null, machine: Machine): Promise<Interpreters> {
  const found =
    asked === null
      ? await findInterpreters(machine)
      : [await probe([asked], machine)].filter((each) => each !== null)
  const rank = (each: Interpreter): number => Number(!(isSupported(each) && each.canCreateVenv))
  const [best, ...others] = found
    .filter((each) => isSupported(each) || isEquipped(each))
    .toSorted((a, b) => rank(a) - rank(b))
  if (best === undefined) throw await explainUnsupported(found, asked, machine)
  return [best, ...others]
}

/** The error for a machine, or a named interpreter, without a supported Python. It names the command that installs one. */
export async function explainUnsupported(
  found: readonly Interpreter[],
  asked: string | null,
  machine: Machine,
): Promise<AppError> {
  const seen = found.map((each) => `${each.executable} is ${each.python}`).join(', ')
  const message =
    asked !== null && seen === ''
      ? `${asked} does not start as a Python interpreter`
      : `Celeriac needs Python ${oldest} to ${newest}, but ${seen || 'none is installed'}`
  const install = await chooseInstallCommand(machine)
  const next =
    asked === null
      ? install
      : `change or remove CELERIAC_PYTHON or --base-python; to get a suitable Python: ${install}`
  return new AppError('EXECUTOR_UNAVAILABLE', message, { details: { next } })
}

async function chooseInstallCommand(machine: Machine): Promise<string> {
  const { installer, quote } = machine.system
  if (installer !== null) return `${installer}${newest}`
  if ((await tryCommand(['uv', '--version'], machine)) !== null) return `uv python install ${newest}`
  const uv = quote(path.join(uvFolder(machine), 'uv'))
  return `curl -LsSf https://astral.sh/uv/install.sh | sh && ${uv} python install ${newest}`
}

export const minorVersion = ({ python }: Interpreter): string => python.split('.', 2).join('.')

export const isTooOld = ({ python }: Interpreter): boolean => !isAtLeast(python, oldest)

const isSupported = (interpreter: Interpreter): boolean =>
  supportedVersions.some((version) => version === minorVersion(interpreter))

/** The needed packages that are missing or too old, and with `forTests` those of the tests. */
export function listMissing({ packages }: Interpreter, forTests = false): readonly string[] {
  return Object.entries({ ...neededPackages, ...(forTests ? testPackages : {}) })
    .filter(([name, least]) => !isAtLeast(packages[name] ?? '', least))
    .map(([name]) => name)
}

/** Has all that the operators and the SDK need, and with `forTests` what their tests need. */
export const isEquipped = (interpreter: Interpreter, forTests = false): boolean =>
  !isTooOld(interpreter) && listMissing(interpreter, forTests).length === 0

const isAtLeast = (actual: string, least: string): boolean =>
  actual.localeCompare(least, 'en', { numeric: true }) >= 0
