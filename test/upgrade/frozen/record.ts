/** `npm run test:upgrade -- --record COMMIT`: runs that release, and freezes its data and its answers in a new set. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { PGlite } from '@electric-sql/pglite'
import { root } from '../../support/processes.ts'
import { buildRelease, run } from '../version.ts'
import { recordAnswers } from './answers.ts'
import { embedded } from './embedded.ts'
import { drainRabbit, dumpRedis } from './messages.ts'
import { leaveDelayedCalls, queuedWork } from './scenarios/calls.ts'
import { scenarios } from './scenarios/index.ts'
import { describeWriters, listSets, setsFolder, type Contents } from './sets.ts'
import { Site } from './site.ts'

const commit = process.argv.at(-1)
const { version } = JSON.parse(run('git', ['show', `${commit}:package.json`]))
// Paths and host names end up in the data, so they must say nothing about this machine.
const base = '/tmp/celeriac'
const folder = join(base, `site-${version}`)
const release = buildRelease(commit, join(base, version))
const python = join(release.folder, '.venv/bin/python')
if (!existsSync(python)) run('node', ['scripts/python-env.mjs', '--test'], release.folder)
await import('./neutral-host.mjs')
const preload = join(base, 'neutral-host.mjs')
writeFileSync(preload, readFileSync(join(import.meta.dirname, 'neutral-host.mjs')))
process.env['NODE_OPTIONS'] = `--import=${pathToFileURL(preload).href}`
process.env['CELERIAC_PYTHON'] = python
process.env['PYTHONPATH'] = join(release.folder, 'packages/operators/src')

const target = join(setsFolder, version)
const pack = (name: string, from: string, parts: readonly string[]) =>
  run('tar', ['-cJf', join(target, name), '--numeric-owner', '-C', from, ...parts], root, { XZ_OPT: '-6' })
const writeJson = (path: string, value: unknown) => writeFileSync(path, `${JSON.stringify(value, null, 2)}\n`)

/** Returns the major version of the embedded PostgreSQL, unless an earlier set has a database of it. */
async function findNewPostgres(): Promise<string | undefined> {
  const database = new PGlite()
  const { rows } = await database.query(`select current_setting('server_version_num')::int / 10000 as major`)
  await database.close()
  const major = String(rows[0].major)
  return listSets().some((set) => set.embeddedPostgres === major) ? undefined : major
}

async function leaveData(site: Site, hasEmbedded: boolean): Promise<object> {
  const notes = hasEmbedded ? { embedded: await embedded.leave(site) } : {}
  await site.command(['migrate'])
  await site.command(['partitions', '--set', '4'])
  await site.startScheduler()
  // With this limit, the worker commits views wherever it may.
  const worker = await site.startWorker({ CELERIAC_LARGE_TABLE_ROWS: '1', CELERIAC_LABELS: 'rack=1' })
  for (const [name, scenario] of Object.entries(scenarios)) {
    console.log(name)
    notes[name] = await scenario.leave(site)
  }
  await worker.stop()
  return { ...notes, queuedWork: await queuedWork.leave(site) }
}

async function listFilledTables(site: Site): Promise<string[]> {
  const filled = []
  for (const { name } of await site.sql('select relname as name from pg_stat_user_tables order by 1'))
    if ((await site.sql(`select from ${String(name)} limit 1`)).length > 0) filled.push(name)
  return filled
}

async function freezePlatform(site: Site): Promise<Contents> {
  const embeddedPostgres = await findNewPostgres()
  const notes = await leaveData(site, embeddedPostgres !== undefined)
  const answers = await recordAnswers(site.api, site.dataDir)
  await site.stopServices()
  await leaveDelayedCalls(site, notes.queuedWork)
  const [rabbit, redis] = [await drainRabbit(site), await dumpRedis(site)]
  const frozenAt = new Date().toISOString()
  writeJson(join(folder, 'recorded.json'), { notes, answers, rabbit, redis })
  await site.command(['backup', join(folder, 'backup')])
  mkdirSync(target)
  pack('platform.tar.xz', folder, ['recorded.json', 'backup', ...(embeddedPostgres ? ['embedded'] : [])])
  const [{ lastMigration }] = await site.sql(
    `select max(name) as "lastMigration" from schema_migrations where name ~ '^[0-9]'`,
  )
  return {
    version,
    frozenAt,
    lastMigration,
    embeddedPostgres,
    ...describeWriters(release.folder),
    tables: await listFilledTables(site),
  }
}

function freezeModels(): void {
  const models = join(folder, 'models')
  const program = join(folder, 'released_artifacts.py')
  mkdirSync(models)
  writeFileSync(program, readFileSync(join(root, 'packages/operators/tests/released_artifacts.py')))
  run(python, [program, 'write', models], folder, { OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' })
  pack('models.tar.xz', models, ['.'])
}

rmSync(target, { recursive: true, force: true })
mkdirSync(folder)
const site = new Site(release, folder)
try {
  await site.startServers()
  const contents = await freezePlatform(site)
  freezeModels()
  writeJson(join(target, 'contents.json'), contents)
} catch (error) {
  console.error(site.describeServices())
  rmSync(target, { recursive: true, force: true })
  throw error
} finally {
  await site.close()
  // The test must not find the files at their old place.
  rmSync(folder, { recursive: true, force: true })
}
