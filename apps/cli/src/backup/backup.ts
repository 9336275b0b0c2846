import {
  checkArtifactStore,
  fileUrlOf,
  isBelow,
  isObjectStore,
  keyOf,
  pathOf,
  relativeReference,
} from '@celeriac/artifacts'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { promisify } from 'node:util'
import { CliFault, usageFault } from '../cli-fault.ts'
import { cliVersion } from '../version.ts'
import { copyArtifacts, uploadArtifacts } from './artifact-copy.ts'
import { checksumsName, verifyChecksums, writeChecksums } from './checksums.ts'
import type { DatabaseCopy } from './database-copy.ts'
import { copyTree, isEmpty, sizeOfTrees, unlessGone } from './file-tree.ts'
import { backupSchema, type Backup } from './manifest.ts'
import { requireStore } from './store-copy.ts'

export interface Installation {
  readonly database: DatabaseCopy
  readonly artifactUrl: string
}

export interface BackupProgress {
  readonly onStep: (step: string) => void
  readonly onFile: (bytes: number) => void
}

const partsOf = (folder: string): Record<'manifest' | 'dump' | 'artifacts', string> => ({
  manifest: join(folder, 'backup.json'),
  dump: join(folder, 'database'),
  artifacts: join(folder, 'artifacts'),
})

/**
 * The files are copied on both sides of the dump. The first pass saves those that retention or a user removes while the
 * backup is made. The second adds those that were finished in between, which the dump may name.
 */
export async function makeBackup(
  folder: string,
  { database, artifactUrl }: Installation,
  { onStep, onFile }: BackupProgress,
): Promise<Backup> {
  const { manifest, dump, artifacts } = partsOf(folder)
  if (isBelow(artifactUrl, fileUrlOf(artifacts))) throw usageFault(`${folder} is inside the artifact store`)
  if (!(await isEmpty(folder)))
    throw new CliFault('conflict', `${folder} is not empty`, { hint: 'next: choose a new folder' })
  const hint = "next: run this command with the scheduler's settings"
  if (!(await database.holdsData()))
    throw new CliFault('notFound', `the ${database.kind} database holds no installation`, { hint })
  await checkArtifactStore(artifactUrl, { isReadOnly: true })
  if (isObjectStore(artifactUrl)) await requireStore(artifactUrl, hint)
  else if (!existsSync(pathOf(artifactUrl)))
    throw new CliFault('notFound', `there is no artifact store at ${pathOf(artifactUrl)}`, { hint })
  await mkdir(folder, { recursive: true })
  await chmod(folder, 0o700)
  try {
    onStep('copying files')
    await copyArtifacts(artifactUrl, artifacts, onFile)
    onStep('dumping the database')
    const createdAt = new Date().toISOString()
    await database.dump(dump)
    onStep('copying new files')
    await copyArtifacts(artifactUrl, artifacts, onFile)
    onStep('computing checksums')
    await writeChecksums(
      folder,
      [dump, artifacts].map((part) => relative(folder, part)),
    )
    await flush(folder)
    const backup: Backup = {
      format: 1,
      version: cliVersion,
      created_at: createdAt,
      database: database.kind,
      ...(database.describeClient && { dumped_by: await database.describeClient() }),
      artifact_url: artifactUrl,
      ...(await sizeOfTrees([dump, artifacts])),
    }
    await writeFile(manifest, `${JSON.stringify(backup, null, 2)}\n`, { flush: true })
    return backup
  } catch (error) {
    for (const part of [manifest, dump, artifacts, join(folder, checksumsName)])
      await rm(part, { recursive: true, force: true })
    throw error
  }
}

/** The files go first and the database last, in one step. So a restore that was interrupted can be started again. */
export async function restoreBackup(
  folder: string,
  { database, artifactUrl }: Installation,
  { onStep, onFile }: BackupProgress,
): Promise<Backup> {
  const { dump, artifacts } = partsOf(folder)
  onStep('checking the backup')
  const backup = await readBackup(folder)
  requireSameKind(backup, database)
  if (await database.holdsData())
    throw new CliFault('conflict', 'the database holds an installation, which a restore never overwrites', {
      hint: 'next: use an empty, unmigrated database, or move the data directory away',
    })
  onStep('copying files')
  if (isObjectStore(artifactUrl)) await uploadArtifacts(artifacts, artifactUrl, onFile)
  else {
    await copyTree(artifacts, pathOf(artifactUrl), { onFile })
    await flush(pathOf(artifactUrl))
  }
  onStep('loading the database')
  await database.load(dump)
  return backup
}

/** Proves that a backup can be restored. It changes neither the backup nor the installation. */
export async function verifyBackup(
  folder: string,
  { database }: Installation,
  { onStep }: BackupProgress,
): Promise<Backup> {
  const { dump, artifacts } = partsOf(folder)
  onStep('checking the files')
  const backup = await readBackup(folder)
  requireSameKind(backup, database)
  if (!(await verifyChecksums(folder)))
    onStep('the backup has no checksums, so only the number and size of its files were checked')
  onStep('restoring into a temporary database')
  const { migrations, rows, uris } = await database.tryLoad(dump)
  if (migrations === 0) throw new CliFault('invalid', `the database in ${folder} holds no installation`)
  const missing = uris.filter((uri) => {
    const key = keyOf(relativeReference(uri) ?? uri, { root: backup.artifact_url })
    return key !== null && !existsSync(join(artifacts, key))
  })
  if (missing.length > 0)
    throw new CliFault(
      'invalid',
      `the backup lacks the files of ${missing.length} data sets or model versions, such as ${missing[0]}`,
      {
        hint: 'next: check that the artifact store has them, and back up again',
      },
    )
  onStep(`restored ${rows.toLocaleString('en')} rows`)
  return { ...backup, verified: true }
}

function requireSameKind(backup: Backup, database: DatabaseCopy): void {
  if (backup.database !== database.kind)
    throw new CliFault('config', `the backup's database is ${backup.database}, this one ${database.kind}`, {
      hint: `next: ${backup.database === 'embedded' ? 'unset' : 'set'} CELERIAC_DATABASE_URL`,
    })
}

async function readBackup(folder: string): Promise<Backup> {
  const { manifest, dump, artifacts } = partsOf(folder)
  const text = await unlessGone(readFile(manifest, 'utf8'))
  if (text === null)
    throw new CliFault('notFound', `${folder} is not a complete backup: it has no backup.json`)
  let backup: Backup
  try {
    backup = backupSchema.parse(JSON.parse(text))
  } catch (cause) {
    throw new CliFault('invalid', `${manifest} is damaged, or comes from a newer version of Celeriac`, {
      cause,
    })
  }
  const { files, bytes } = await sizeOfTrees([dump, artifacts])
  if (files < backup.files || bytes < backup.bytes)
    throw new CliFault(
      'invalid',
      `${folder} is incomplete: ${files} of ${backup.files} files, ${bytes} of ${backup.bytes} bytes`,
    )
  return backup
}

/** One call for the whole file system costs far less than one for each file. */
async function flush(folder: string): Promise<void> {
  await promisify(execFile)('sync', ['-f', folder])
}
