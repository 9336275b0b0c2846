import type { OperatorAttempt } from '@celeriac/core'
import { nearestName } from '@celeriac/dag'
import { JobFailure } from './job-failure.ts'
import type { Platform } from './platforms.ts'

type Conf = Readonly<Record<string, string>>
type Note = (text: string) => void

const below = (prefix: string, names: readonly string[]): string[] => names.map((name) => `${prefix}.${name}`)

/**
 * The properties that any operator may set. None of them names a class, a file, a user or an address. They are listed
 * one by one, because even `spark.sql.adaptive.*` has a property that loads a class.
 */
const tuningProperties: ReadonlySet<string> = new Set([
  ...below('spark', ['cores.max', 'default.parallelism', 'kryoserializer.buffer.max', 'network.timeout']),
  ...below('spark.driver', ['cores', 'maxResultSize', 'memory', 'memoryOverhead']),
  ...below('spark.executor', ['cores', 'memory', 'memoryOverhead', 'pyspark.memory']),
  ...below('spark.memory', ['fraction', 'storageFraction']),
  ...below('spark.task', ['cpus', 'maxFailures', 'resource.gpu.amount']),
  ...below('spark.sql', [
    'autoBroadcastJoinThreshold',
    'broadcastTimeout',
    'execution.arrow.maxRecordsPerBatch',
    'shuffle.partitions',
  ]),
  ...below('spark.sql.adaptive', [
    'advisoryPartitionSizeInBytes',
    'autoBroadcastJoinThreshold',
    'coalescePartitions.enabled',
    'coalescePartitions.initialPartitionNum',
    'coalescePartitions.minPartitionSize',
    'coalescePartitions.parallelismFirst',
    'enabled',
    'skewJoin.enabled',
    'skewJoin.skewedPartitionFactor',
    'skewJoin.skewedPartitionThresholdInBytes',
  ]),
  ...below('spark.sql.files', [
    'maxPartitionBytes',
    'maxPartitionNum',
    'maxRecordsPerFile',
    'minPartitionNum',
    'openCostInBytes',
  ]),
])

/** Spark expands `${env:NAME}` in a value, and would quote the result in its error. */
const plainValue = /^[\w.+-]+$/

const matches = (name: string, pattern: string): boolean =>
  pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern

function addTypoHint(name: string): string {
  const nearest = nearestName(name, tuningProperties)
  return nearest === undefined ? name : `${name} (did you mean ${nearest}?)`
}

/** Returns the operator's Spark properties. Throws unless the platform allows them all. No message quotes a value. */
export function checkConf(platform: Platform, conf: Conf | undefined, note: Note): Conf {
  if (conf === undefined) return {}
  if (platform.kind === 'ray') {
    note(`conf is ignored: it holds Spark properties, and ${platform.name} is a Ray platform`)
    return {}
  }
  const unlisted = Object.keys(conf).filter(
    (name) => !platform.allow_conf?.some((each) => matches(name, each)),
  )
  const denied = unlisted.filter((name) => !tuningProperties.has(name))
  if (denied.length > 0)
    throw refusal(
      `conf may not set ${denied.map(addTypoHint).join(', ')} on ${platform.name}: ` +
        'operators can only set tuning properties; an administrator can allow more with "allow_conf" of the platform',
    )
  const malformed = unlisted.find((name) => !plainValue.test(conf[name] ?? ''))
  if (malformed !== undefined)
    throw refusal(`${malformed} in conf must be a number, a size, a duration, true or false`)
  return conf
}

/** A Spark Connect server is sized when it starts. Python reports the properties that a session cannot change. */
export function checkConnectSettings(
  platform: Platform,
  { conf, jobResources }: Pick<OperatorAttempt, 'conf' | 'jobResources'>,
  note: Note,
): void {
  checkConf(platform, conf, note)
  if (jobResources !== undefined)
    note(`resources is ignored: ${platform.name} is a Spark Connect server, whose size is set when it starts`)
}

const refusal = (message: string): JobFailure => new JobFailure({ code: 'CONFIG_INVALID', message }, false)
