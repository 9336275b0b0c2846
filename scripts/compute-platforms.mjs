// What the tests and benchmarks of the executor `dc` run on: Spark and Ray from PyPI, and the programs that those need.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ensureCondaPackages } from './conda-packages.mjs'
import { findProgram, tryToInstall } from './debian-packages.mjs'
import { root } from './install.mjs'
import { ensureSideEnvironment } from './side-environment.mjs'

/** Each program with the Debian package that brings it. */
const programs = { java: 'default-jre-headless', ip: 'iproute2', unshare: 'util-linux' }
const postgresJar = '/usr/share/java/postgresql.jar'

const operators = join(root, 'packages', 'operators')
const withStack = (name, file) => ensureSideEnvironment(name, [join(operators, 'requirements.lock'), file])

/** @returns {Record<string, string>} the variable that names the cluster's Python */
export function ensureComputePlatforms() {
  ensurePrograms()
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

/** The tests of JDBC use PostgreSQL's driver. */
export function ensureJdbcDriver() {
  if (!existsSync(postgresJar)) tryToInstall(['libpostgresql-jdbc-java'])
  if (existsSync(postgresJar)) return
  console.error(`The tests of Spark need ${postgresJar}:\n  sudo apt-get install libpostgresql-jdbc-java`)
  process.exit(69)
}

function ensurePrograms() {
  const missing = () =>
    Object.entries(programs)
      .filter(([name]) => findProgram(name) === null)
      .map(([, debian]) => debian)
  if (missing().length > 0) tryToInstall(missing())
  if (missing().length === 0) return
  console.error(
    `Spark and Ray need programs that are missing:\n  sudo apt-get install ${missing().join(' ')}`,
  )
  process.exit(69)
}
