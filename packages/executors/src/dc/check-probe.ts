import { isObjectStore } from '@celeriac/artifacts'
import { zipSync } from 'fflate'
import { z } from 'zod'
import type { JobCode } from './driver.ts'
import { readPackage, storeAddressOf, type Env } from './job-code.ts'

const OLDEST_PYTHON = [3, 9] as const
const OLDEST_SPARK = [3, 5] as const
const NEEDED_PACKAGES = ['numpy', 'pandas', 'pyarrow']
/** What the built-in `algo_local_*` algorithms need on top of those. */
const LOCAL_PACKAGES = ['scikit-learn', 'joblib', 'threadpoolctl']
const REPORT_MARK = 'celeriac-check: '

/** The files in the probe's folder: one that it is to find, and one that it writes. */
export const probeFiles = { question: 'question', report: 'report' } as const

export interface Finding {
  readonly step:
    | 'reach'
    | 'room'
    | 'submit'
    | 'run'
    | 'log'
    | 'python'
    | 'packages'
    | 'store'
    | 'session'
    | 'stop'
    | 'operator'
  readonly verdict: 'ok' | 'warning' | 'failed'
  readonly message: string
  /** What to do about it. */
  readonly advice: string | null
}

export const passed = (step: Finding['step'], message: string): Finding => ({
  step,
  verdict: 'ok',
  message,
  advice: null,
})
export const failed = (step: Finding['step'], message: string, advice: string): Finding => ({
  step,
  verdict: 'failed',
  message,
  advice,
})

const tried = z.object({ value: z.string().nullable(), error: z.string().nullable() })
const reportSchema = z.object({
  host: z.string(),
  executable: z.string(),
  version: z.tuple([z.number(), z.number(), z.number()]),
  packages: z.record(z.string(), tried),
  store: tried,
  session: tried.nullable(),
  spark: z.object({ version: z.string(), java: z.string() }).optional(),
})
export type ProbeReport = z.infer<typeof reportSchema>

const PROBE = `import importlib, json, os, pathlib, platform, sys, time, zipfile

order = json.loads(zipfile.ZipFile(sys.argv[1]).read("order.json").decode())
question = pathlib.Path(order["folder"], "${probeFiles.question}")
answer = pathlib.Path(order["folder"], "${probeFiles.report}")
# For an object store, the archive holds the package celeriac.
is_remote = "store" in order
sys.path.insert(0, sys.argv[1])


def tried(action, *arguments):
    try:
        return {"value": action(*arguments), "error": None}
    except Exception as error:
        return {"value": None, "error": " ".join((str(error) or repr(error)).splitlines()[:2])[:400]}


def version_of(package):
    return importlib.import_module({"scikit-learn": "sklearn"}.get(package, package)).__version__


def use_store():
    question.read_text()
    # Jobs claim their attempt with a hard link, which some shared file systems lack.
    answer.touch()
    os.link(str(answer), str(answer) + ".link")


def use_bucket():
    from celeriac.storage import storage
    from celeriac.job.folder import prepare_object_store

    prepare_object_store(order["store"])
    storage.read_bytes(order["folder"] + "/${probeFiles.question}")
    storage.create_bytes(order["folder"] + "/claim", b"")


def write_to_bucket(text):
    from celeriac.storage import storage

    storage.write_bytes(order["folder"] + "/${probeFiles.report}", text.encode())


def read_from_bucket(spark):
    from celeriac.spark import failures, parquet, s3a

    s3a.configure(spark, order["folder"])
    with failures.explained():
        spark.read.text(parquet.exact_path(order["folder"] + "/${probeFiles.question}")).collect()


def use_session():
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.getOrCreate()
    java = spark.sparkContext._jvm.System.getProperty("java.version")
    report["spark"] = {"version": spark.version, "java": java}
    if report["store"]["error"]:
        spark.range(1).collect()
    elif is_remote:
        read_from_bucket(spark)
    else:
        spark.read.text("file://" + str(question)).collect()
    return spark.sparkContext.applicationId


report = {"host": platform.node(), "executable": sys.executable, "version": sys.version_info[:3]}
report["packages"] = {package: tried(version_of, package) for package in order["packages"]}
report["store"] = tried(use_bucket if is_remote else use_store)
report["session"] = tried(use_session) if order["session"] else None
line = "${REPORT_MARK}" + json.dumps(report)
print("\\n" + line, flush=True)
if not (is_remote and report["store"]["error"]):
    tried(write_to_bucket if is_remote else answer.write_text, line + "\\n")
time.sleep(order["seconds"])
`

/**
 * A job that looks around, reports both in its output and in its folder, so that either way may be broken, and waits to
 * be stopped. After `seconds` it ends by itself.
 */
export async function packProbe(
  order: {
    folder: string
    session: boolean
    seconds: number
  },
  workerEnv: Env,
): Promise<JobCode> {
  const isRemote = isObjectStore(order.folder)
  const packages = [...NEEDED_PACKAGES, ...(isRemote ? ['obstore'] : []), ...LOCAL_PACKAGES]
  const store = isRemote ? storeAddressOf(workerEnv) : undefined
  return {
    starter: Buffer.from(PROBE),
    archive: zipSync({
      ...(isRemote && (await readPackage())),
      'order.json': Buffer.from(JSON.stringify({ ...order, packages, store })),
    }),
  }
}

export function reportIn(text: string): ProbeReport | null {
  const line = text
    .split('\n')
    .slice(0, -1)
    .find((each) => each.startsWith(REPORT_MARK))
  return line === undefined ? null : reportSchema.parse(JSON.parse(line.slice(REPORT_MARK.length)))
}

const isOlder = ([major = 0, minor = 0]: readonly number[], oldest: readonly [number, number]): boolean =>
  (major - oldest[0] || minor - oldest[1]) < 0

export function pythonFinding({ version, executable, host }: ProbeReport): Finding {
  const message = `Python ${version.join('.')} at ${executable} on ${host}`
  if (!isOlder(version, OLDEST_PYTHON)) return passed('python', message)
  return failed(
    'python',
    message,
    `Set \`python\` of the platform to Python ${OLDEST_PYTHON.join('.')} or newer.`,
  )
}

export function packagesFinding({ packages, executable }: ProbeReport): Finding {
  const all = Object.entries(packages)
  const missing = all.filter(([, { error }]) => error !== null)
  if (missing.length === 0)
    return passed('packages', all.map(([name, { value }]) => `${name} ${value}`).join(', '))
  const names = missing.map(([name]) => name)
  const message = missing.map(([name, { error }]) => `${name}: ${error}`).join('; ')
  const advice = `On every machine of the cluster: ${executable} -m pip install ${names.join(' ')}`
  if (names.some((name) => !LOCAL_PACKAGES.includes(name))) return failed('packages', message, advice)
  return {
    ...failed('packages', message, `Operators that use scikit-learn will fail. ${advice}`),
    verdict: 'warning',
  }
}

export function sessionFinding(
  { value, error }: NonNullable<ProbeReport['session']>,
  spark: ProbeReport['spark'],
): Finding {
  const versions = spark === undefined ? '' : ` (Spark ${spark.version} with Java ${spark.java})`
  if (spark !== undefined && isOlder(spark.version.split('.').map(Number), OLDEST_SPARK))
    return failed('session', `Spark is too old${versions}`, `Use Spark ${OLDEST_SPARK.join('.')} or newer.`)
  if (value === null) {
    return failed(
      'session',
      `${error}${versions}`,
      'Check `conf` of the platform, and that every Spark worker has the artifact store.',
    )
  }
  if (!value.startsWith('local-')) return passed('session', `the application ${value} ran a query${versions}`)
  const advice = 'To use a cluster, set livy.spark.master in the configuration of Livy.'
  return {
    ...failed('session', `Spark ran in local mode, as ${value}${versions}`, advice),
    verdict: 'warning',
  }
}
