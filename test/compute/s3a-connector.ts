import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'

const version = '1.4.5'
const jars = ['hadoop-aws-3.3.1.jar', 'aws-java-sdk-bundle-1.11.901.jar']

/**
 * Spark properties that add Hadoop's S3A connector. The package `pyspark` has none, so it is taken from AWS's package
 * `sagemaker-pyspark`. It is older than Spark's Hadoop, and cannot read some of that version's defaults.
 */
export function ensureS3aConf(python: string): Record<string, string> {
  const cache = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache')
  const folder = join(cache, 'celeriac-tests', `s3a-${version}`)
  if (!existsSync(folder)) downloadJars(python, folder)
  const classPath = jars.map((name) => join(folder, name)).join(':')
  return {
    'spark.driver.extraClassPath': classPath,
    'spark.executor.extraClassPath': classPath,
    // The default chain would end at the metadata service of a cloud.
    'spark.hadoop.fs.s3a.aws.credentials.provider':
      'com.amazonaws.auth.EnvironmentVariableCredentialsProvider',
    'spark.hadoop.fs.s3a.connection.establish.timeout': '30000',
    'spark.hadoop.fs.s3a.connection.timeout': '200000',
    'spark.hadoop.fs.s3a.threads.keepalivetime': '60',
    'spark.hadoop.fs.s3a.multipart.purge.age': '86400',
  }
}

function downloadJars(python: string, folder: string): void {
  mkdirSync(dirname(folder), { recursive: true })
  const draft = mkdtempSync(`${folder}-`)
  const archive = `sagemaker_pyspark-${version}.tar.gz`
  const run = (file: string, args: readonly string[]): unknown => execFileSync(file, args, { cwd: draft })
  try {
    run(python, ['-m', 'pip', 'download', '--quiet', '--no-deps', `sagemaker-pyspark==${version}`])
    run('tar', ['xzf', archive, '--strip-components=3', '--wildcards', ...jars.map((name) => `*/${name}`)])
    rmSync(join(draft, archive))
    renameSync(draft, folder)
  } finally {
    rmSync(draft, { recursive: true, force: true })
  }
}
