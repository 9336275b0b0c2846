/** A real Spark standalone cluster whose artifact store is MinIO. Celeriac supplies the endpoint, the cluster its keys. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates, type RunView } from '../support/api-client.ts'
import { OwnMinio } from '../support/own-minio.ts'
import { Platform } from '../support/platform.ts'
import { freePort, runCommand } from '../support/processes.ts'
import { ensureS3aConf } from './s3a-connector.ts'
import { smallJobConf, SparkCluster } from './spark-cluster.ts'

let minio: OwnMinio
let cluster: SparkCluster
let platform: Platform

beforeAll(async () => {
  minio = await OwnMinio.start()
  platform = await Platform.create('distributed')
  // Should Celeriac supply no endpoint, Python and Hadoop get a closed port on loopback instead of Amazon's address.
  const nowhere = `http://127.0.0.1:${await freePort()}`
  const [HADOOP_CONF_DIR, AWS_CONFIG_FILE] = [platform.scratchDir, join(platform.scratchDir, 'aws-config')]
  await writeFile(AWS_CONFIG_FILE, `[default]\nendpoint_url = ${nowhere}\n`)
  await writeFile(
    join(HADOOP_CONF_DIR, 'core-site.xml'),
    `<configuration><property><name>fs.s3a.endpoint</name><value>${nowhere}</value></property></configuration>`,
  )
  cluster = await SparkCluster.start({ ...minio.env, AWS_ENDPOINT_URL: '', AWS_CONFIG_FILE, HADOOP_CONF_DIR })
  const bare = { kind: 'spark', url: cluster.restUrl, web_url: cluster.webUrl, cores: 1, conf: smallJobConf }
  const spark = { ...bare, conf: { ...smallJobConf, ...ensureS3aConf(cluster.env.PYSPARK_PYTHON) } }
  // The metastore reaches the warehouse with the application's settings, not the session's.
  const hiveConf = {
    'spark.sql.catalogImplementation': 'hive',
    'spark.sql.warehouse.dir': `s3a://${minio.bucket}/warehouse`,
    'spark.hadoop.javax.jdo.option.ConnectionURL': `jdbc:derby:${platform.scratchDir}/metastore;create=true`,
    'spark.hadoop.fs.s3a.endpoint': minio.env['AWS_ENDPOINT_URL'],
    'spark.hadoop.fs.s3a.path.style.access': 'true',
  }
  const hive = { ...spark, conf: { ...spark.conf, ...hiveConf } }
  Object.assign(platform.env, minio.env, {
    CELERIAC_READ_ROOTS: `s3://${minio.bucket}/exports`,
    CELERIAC_WRITE_ROOTS: `s3://${minio.bucket}/exports`,
    CELERIAC_READ_TABLES: 'default.*',
    CELERIAC_WRITE_TABLES: 'default.*',
    CELERIAC_ARTIFACT_URL: `s3://${minio.bucket}/spark`,
    CELERIAC_AMQP_HEARTBEAT_S: '30',
    CELERIAC_SPARK_ALLOW: 'python',
    CELERIAC_PLATFORMS: JSON.stringify({ spark, bare, hive }),
  })
  await platform.start()
})
afterAll(async () => {
  await platform?.destroy()
  await Promise.all([cluster?.destroy(), minio?.stop()])
})

/** Runs the operators one after another. */
async function runChain(operators: Readonly<Record<string, object>>): Promise<RunView> {
  const ids = Object.keys(operators)
  const wires = ids
    .slice(1)
    .map((target, index) => [ids[index], [{ target, source_index: 0, target_index: 0 }]])
  const dag = { operator_list: ids, operator_rels: Object.fromEntries(wires), operator_details: operators }
  const { id } = await platform.api.submit(JSON.stringify({ dag }))
  return platform.api.waitFor(id, finalStates, 400_000)
}

const onSpark = (frame: string, more: object = {}) => ({
  algo_name: 'algo_dc_python',
  params: { code: `def run(spark, inputs, params):\n  return ${frame}` },
  ...more,
})

test('Spark reads a table of a worker and writes one that workers and the API read', async () => {
  await platform.api.json('POST', '/api/v1/datasets?id=1&name=numbers', 'x\n1\n2\n3\n', 'text/csv')
  const run = await runChain({
    '读取 [1]': { algo_name: 'algo_local_read_file', params: { data_id: 1 } },
    '加倍 100%': onSpark('inputs[0].selectExpr("x * 2 AS x")'),
    pick: { algo_name: 'algo_local_select_columns', params: { include: ['x'] } },
  })
  expect(run.operators.map(({ error }) => error)).toEqual([null, null, null])
  for (const { id } of run.operators.slice(1))
    expect(
      await platform.api.json(
        'GET',
        `/api/v1/runs/${run.id}/operators/${encodeURIComponent(id)}/outputs/0/rows`,
      ),
    ).toMatchObject({ rows: [[2], [4], [6]] })
})

test('jobs write a folder and a Hive table in a bucket, and both are read back', async () => {
  const path = `s3://${minio.bucket}/exports/by day`
  const after = (previous: string, algorithm: string, params: object) => ({
    algo_name: algorithm,
    params,
    platform: 'hive',
    depends_on: [previous],
  })
  const write = (previous: string, params: object) =>
    after(previous, 'spark_write', { partition_by: ['day'], ...params })
  const operators = {
    rows: onSpark("spark.sql(\"VALUES (1, 'a'), (2, 'b/c') AS t(n, day)\")", { platform: 'hive' }),
    folder: { algo_name: 'spark_write', params: { path, partition_by: ['day'] }, platform: 'hive' },
    again: write('folder', { path, mode: 'replace_partitions' }),
    table: write('again', { table: 'default.t' }),
    more: write('table', { table: 'default.t', mode: 'append' }),
    fromTable: after('more', 'spark_read_table', {
      table: 'default.t',
      conditions: [{ column: 'day', op: '=', value: 'b/c' }],
    }),
    fromFolder: { algo_name: 'read_file', params: { path }, depends_on: ['again'] },
  }
  const rows = ['folder', 'again', 'table', 'more'].map((target) => ({
    target,
    source_index: 0,
    target_index: 0,
  }))
  const dag = { operator_rels: { rows }, operator_details: operators }
  const { id } = await platform.api.submit(JSON.stringify({ dag }))
  const run = await platform.api.waitFor(id, finalStates, 600_000)
  expect(run.operators.flatMap(({ error }) => error?.message ?? [])).toEqual([])
  const rowsOf = (operator: string) =>
    platform.api.json('GET', `/api/v1/runs/${id}/operators/${operator}/outputs/0/rows`)
  expect(await rowsOf('fromFolder')).toMatchObject({
    rows: [
      [1, 'a'],
      [2, 'b/c'],
    ],
  })
  expect(await rowsOf('fromTable')).toMatchObject({
    rows: [
      [2, 'b/c'],
      [2, 'b/c'],
    ],
  })
})

test('a cluster without the S3A connector says so, and is not tried again', async () => {
  const run = await runChain({ op: onSpark('spark.range(1)', { platform: 'bare', retries: { max: 1 } }) })
  expect(run.operators[0]).toMatchObject({
    attempt: 1,
    error: { message: expect.stringContaining("the cluster lacks Hadoop's S3A connector") },
  })
})

test('compute check reads the store through Spark', async () => {
  const { code, stdout } = await runCommand(['compute', 'check', 'spark'], platform.env)
  expect(stdout).toMatch(/ok +store.*ok +session.*ok +operator/s)
  expect(code).toBe(0)
})
