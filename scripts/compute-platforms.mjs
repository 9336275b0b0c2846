// What the tests and benchmarks of the executor `dc` run on: Spark and Ray from PyPI, and the programs that those need.
import { join } from 'node:path'
import { ensureCondaPackages } from './conda-packages.mjs'
import { root } from './install.mjs'
import { ensureInstalled } from './requirements.mjs'
import { ensureSideEnvironment } from './side-environment.mjs'

const operators = join(root, 'packages', 'operators')
const withStack = (name, file) => ensureSideEnvironment(name, [join(operators, 'requirements.lock'), file])

/** @returns {Record<string, string>} the variable that names the cluster's Python */
export function ensureComputePlatforms() {
  ensureInstalled(['Java', 'iproute2'])
  return {
    TEST_COMPUTE_PYTHON:
      process.env.TEST_COMPUTE_PYTHON ??
      withStack('compute', join(root, 'test', 'compute', 'requirements.lock')),
  }
}

/** @returns {string} the Python of a worker that has Spark Connect's client and no Spark */
export function ensureConnectPython() {
  return withStack('spark-connect', join(operators, 'requirements-spark-connect.lock'))
}

/** @returns {string} the Python of a cluster with the oldest versions that are supported: Python 3.9 and Spark 3.5 */
export function ensureOldestSpark() {
  const lock = join(root, 'test', 'compute', 'requirements-oldest.lock')
  return ensureSideEnvironment('spark-oldest', [lock], () => join(ensureCondaPackages('python39'), 'python'))
}
