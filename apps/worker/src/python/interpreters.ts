import { AppError } from '@celeriac/core'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { z } from 'zod'

/** The oldest versions that the operators run on. */
export const minimum = { python: '3.11', scikitLearn: '1.3' } as const

const version = z.string().nullable()
const interpreterSchema = z.object({
  python: z.string(),
  executable: z.string(),
  scikit_learn: version,
  pandas: version,
  pyarrow: version,
  numpy: version,
  joblib: version,
  pytest: version,
  jsonschema: version,
  hypothesis: version,
})

/** A Python on this machine, with the versions of the packages that count; null: not installed. */
export type Interpreter = z.infer<typeof interpreterSchema>

const probeScript = `
import importlib.metadata, json, sys
def version(name):
    try: return importlib.metadata.version(name)
    except Exception: return None
names = ("scikit-learn", "pandas", "pyarrow", "numpy", "joblib", "pytest", "jsonschema", "hypothesis")
out = {n.replace("-", "_"): version(n) for n in names}
out["python"] = "%d.%d.%d" % sys.version_info[:3]
out["executable"] = sys.executable
print(json.dumps(out))
`

/** Null when it does not start: it is not there, or a shim for a version that is not installed. */
export async function probe(command: string): Promise<Interpreter | null> {
  try {
    const { stdout } = await promisify(execFile)(command, ['-I', '-c', probeScript], { timeout: 60_000 })
    return interpreterSchema.parse(JSON.parse(stdout))
  } catch {
    return null
  }
}

/** At least one, the best first. */
export type Interpreters = readonly [Interpreter, ...Interpreter[]]

const usualNames = ['python3.11', 'python3.12', 'python3.13', 'python3.14', 'python3', '/usr/bin/python3']

/**
 * The interpreters that an environment can be made with, the best first; with `asked` that one alone.
 * @throws AppError EXECUTOR_UNAVAILABLE when there is none
 */
export async function suitableInterpreters(asked: string | null): Promise<Interpreters> {
  const probed = await Promise.all((asked === null ? usualNames : [asked]).map(probe))
  const found = new Map<string, Interpreter>()
  for (const each of probed)
    if (each !== null && !found.has(each.executable)) found.set(each.executable, each)
  const [best, ...others] = [...found.values()].filter((each) => isAtLeast(each.python, minimum.python))
  if (best !== undefined) return [best, ...others]
  const seen = [...found.values()].map(({ executable, python }) => `${executable} is ${python}`)
  const reason =
    asked !== null && seen.length === 0
      ? `${asked} does not start as a Python interpreter`
      : `there is no Python ${minimum.python} or newer here${seen.length === 0 ? '' : ` (${seen.join(', ')})`}`
  throw new AppError('EXECUTOR_UNAVAILABLE', reason, {
    details: {
      next: 'install one (Debian and Ubuntu: apt install python3 python3-venv), or name one: celeriac setup --base-python /path/to/python3',
    },
  })
}

/** Has all that operators need, and with `forTests` what their tests need. */
export function isEquipped(interpreter: Interpreter, forTests = false): boolean {
  const { scikit_learn: scikitLearn, pandas, pyarrow, pytest, jsonschema, hypothesis } = interpreter
  const needed = [pandas, pyarrow, ...(forTests ? [pytest, jsonschema, hypothesis] : [])]
  return isAtLeast(scikitLearn, minimum.scikitLearn) && needed.every((each) => each !== null)
}

function isAtLeast(actual: string | null, least: string): boolean {
  if (actual === null) return false
  const [major = 0, minor = 0] = actual.split('.').map((part) => Number.parseInt(part, 10))
  const [leastMajor = 0, leastMinor = 0] = least.split('.').map(Number)
  return major > leastMajor || (major === leastMajor && minor >= leastMinor)
}
