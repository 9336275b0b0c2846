import { noResources } from '@celeriac/core'
import { expect, test } from 'vitest'
import type { JobRequest } from '../../src/dc/driver.ts'
import { checkConf, checkConnectSettings } from '../../src/dc/operator-conf.ts'
import { platformsSetting, type Platform } from '../../src/dc/platforms.ts'
import { jobProperties, jobSize } from '../../src/dc/spark/job-properties.ts'
import { setup } from './scripted-cluster.ts'

const platformOf = (fields: object = {}): Platform =>
  platformsSetting().parse({ big: { kind: 'spark', url: 'http://127.0.0.1', ...fields } })[0]!
const silent = (): void => expect.unreachable()

test.each([
  'spark.driver.extraJavaOptions',
  'spark.jars',
  'spark.pyspark.python',
  'spark.executorEnv.PATH',
  'spark.hadoop.fs.s3a.endpoint',
  'spark.yarn.queue',
  'spark.sql.adaptive.customCostEvaluatorClass',
])('%s is denied by default', (name) => {
  expect(() => checkConf(platformOf(), { [name]: 'x' }, silent)).toThrow(`conf may not set ${name} on big`)
})

test('the refusal of a misspelled property names the right one', () => {
  expect(() => checkConf(platformOf(), { 'spark.sql.shuffle.partition': '8' }, silent)).toThrow(
    'did you mean spark.sql.shuffle.partitions?',
  )
})

test('a platform allows more properties by name or by prefix', () => {
  const platform = platformOf({ allow_conf: ['spark.yarn.tags', 'spark.sql.cbo.*'] })
  const conf = { 'spark.yarn.tags': 'a,b', 'spark.sql.cbo.enabled': 'true', 'spark.task.cpus': '2' }
  expect(checkConf(platform, conf, silent)).toEqual(conf)
  for (const name of ['spark.yarn.tags2', 'spark.sql.cboX'])
    expect(() => checkConf(platform, { [name]: '1' }, silent)).toThrow('allow_conf')
  expect(() => platformOf({ allow_conf: ['spark.*.memory'] })).toThrow('a prefix such as')
})

test('a tuning property cannot make Spark expand a variable', () => {
  expect(() => checkConf(platformOf(), { 'spark.task.cpus': '${env:HOME}' }, silent)).toThrow(
    'spark.task.cpus in conf must be a number',
  )
})

test('settings that a platform cannot apply are noted', () => {
  const notes: string[] = []
  const note = (text: string): void => void notes.push(text)
  expect(checkConf(platformOf({ kind: 'ray' }), { 'spark.jars': 'x' }, note)).toEqual({})
  const connect = platformOf({ kind: 'spark-connect', url: 'sc://127.0.0.1' })
  checkConnectSettings(connect, { jobResources: { ...noResources, gpu: 1 } }, note)
  expect(notes).toEqual([
    expect.stringMatching(/^conf is ignored/),
    expect.stringMatching(/^resources is ignored/),
  ])
  expect(() => checkConnectSettings(connect, { conf: { 'spark.jars': 'x' } }, note)).toThrow('may not set')
})

test("an operator's resources come before its conf, and its conf before the platform's size", () => {
  const options = {
    url: '',
    cores: 4,
    memoryMib: 2_048,
    conf: { 'spark.task.cpus': '1', 'spark.jars': 'a.jar' },
  }
  const propertiesOf = (job: Pick<JobRequest, 'resources' | 'conf' | 'usesSpark'>) =>
    jobProperties(jobSize(job, options), options, job.conf)
  const conf = { 'spark.executor.memory': '3g', 'spark.cores.max': '6', 'spark.task.cpus': '2' }
  expect(propertiesOf({ resources: {}, conf, usesSpark: true })).toMatchObject({
    'spark.cores.max': '6',
    'spark.executor.memory': '3072m',
    'spark.task.cpus': '2',
    'spark.jars': 'a.jar',
  })
  const resources = { cores: 7.5, memoryMib: 512, gpus: 1 }
  expect(propertiesOf({ resources, conf, usesSpark: true })).toMatchObject({
    'spark.cores.max': '8',
    'spark.executor.memory': '512m',
    'spark.executor.resource.gpu.amount': '1',
  })
  expect(propertiesOf({ resources, usesSpark: false })).toMatchObject({
    'spark.driver.cores': '8',
    'spark.driver.memory': '512m',
    'spark.driver.resource.gpu.amount': '1',
  })
})

test('the size and conf of an attempt reach the platform, and a denied property submits nothing', async () => {
  const { cluster, first, newAttempt, worker } = await setup()
  const requests: JobRequest[] = []
  const submit = cluster.submit.bind(cluster)
  cluster.submit = (request) => (requests.push(request), submit(request))
  const { run } = worker()
  expect(await run({ ...newAttempt(), conf: { 'spark.jars': 'x' } }).outcome).toMatchObject({
    failure: { code: 'CONFIG_INVALID' },
    retryable: false,
  })
  const conf = { 'spark.sql.shuffle.partitions': '8' }
  await run({ ...first, conf, jobResources: { ...noResources, milliCpu: 1_500 } }).reaches('pending')
  expect(requests.map((each) => [each.resources, each.conf])).toEqual([[{ cores: 1.5 }, conf]])
})
