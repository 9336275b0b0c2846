import type { JobRequest } from '../driver.ts'

const base64 = (content: Uint8Array | string): string => Buffer.from(content).toString('base64')

/**
 * YARN fails an application that has no SparkContext after 100 s, and Livy one that YARN has not seen after 120 s. The
 * starter runs in this process, so that code which asks for a session gets this context.
 */
const runInContextOnYarn = `
import runpy
from pyspark import SparkConf, SparkContext

SparkContext._ensure_initialized()  # Only the JVM knows the master that Livy chose.
if SparkConf().get("spark.master", "").startswith("yarn"):
    smallest = {"dynamicAllocation.enabled": "false", "executor.instances": "1", "executor.cores": "1", "executor.memory": "512m"}
    with SparkContext(conf=SparkConf().setAll([("spark." + key, value) for key, value in smallest.items()])):
        sys.argv = [starter, archive]
        runpy.run_path(starter, run_name="__main__")
    sys.exit()
`

/**
 * The one file that `spark-submit` is given. It carries the starter, the archive and the environment, so a job that has
 * begun needs nothing more of the Celeriac worker, and no variable shows on Spark's pages.
 */
export function jobProgram(
  { code, env }: Pick<JobRequest, 'code' | 'env'>,
  { opensContextOnYarn = false } = {},
): Uint8Array {
  return Buffer.from(`import base64, ctypes, json, os, platform, signal, sys, tempfile

# Spark stops a job by ending the JVM that started this process, which would leave Python running.
PR_SET_PDEATHSIG = 1
if sys.platform == "linux":
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, int(signal.SIGKILL))
# If that JVM has ended already, nobody reads the pipe and this line ends the program.
print("Python %s on %s" % (platform.python_version(), platform.node()), flush=True)

# Spark removes the folder that it downloaded this file to, but lets everybody read the file until then.
folder = tempfile.mkdtemp(prefix="celeriac-", dir=os.path.dirname(os.path.abspath(__file__)))
os.remove(__file__)


def unpack(name, content):
    with open(os.path.join(folder, name), "wb") as file:
        file.write(base64.b64decode(content))
    return file.name


starter = unpack("starter.py", "${base64(code.starter)}")
archive = unpack("job.zip", "${base64(code.archive)}")
os.environ.update(json.loads(base64.b64decode("${base64(JSON.stringify(env))}")))
${opensContextOnYarn ? runInContextOnYarn : ''}
os.execv(sys.executable, [sys.executable, "-u", starter, archive])
`)
}
