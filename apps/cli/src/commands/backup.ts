import { artifactLayout, artifactRootUrl, fileUrlOf } from '@celeriac/artifacts'
import { artifactUrlSetting, serviceSettings } from '@celeriac/runtime'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { BackupProgress } from '../backup/backup.ts'
import type { Backup } from '../backup/manifest.ts'
import { CliFault, usageFault } from '../cli-fault.ts'
import { printResult, withJson, type AddCommands } from '../cli.ts'
import { readSettings } from '../config.ts'
import type { Io } from '../io.ts'
import { closeNewFiles } from '../services/data-directory.ts'
import { migrateConfigSchema } from '../services/migrate-config.ts'
import { withSettings } from '../setting-options.ts'

type Flags = Readonly<Record<string, unknown>>

const settings = {
  databaseUrl: migrateConfigSchema.databaseUrl,
  dataDir: serviceSettings.dataDir,
  artifactUrl: serviceSettings.artifactUrl,
} as const
const progressEveryMs = 5_000

export const backupCommands: AddCommands = (program, { io }) => {
  withSettings(withJson(program.command('backup')), settings)
    .description('back up the database and files to a folder; with PostgreSQL, runs can continue meanwhile')
    .argument('<folder>', 'a new or empty folder')
    .option(
      '--verify',
      'test the backup by restoring it into a temporary database; if the folder already holds a backup, only test that one',
    )
    .action(async (folder: string, flags: Flags) => {
      const lines: string[] = []
      const verify = flags['verify'] === true
      const isMade = verify && existsSync(join(folder, 'backup.json'))
      let backup = await carryOut(isMade ? 'verifyBackup' : 'makeBackup', folder, flags, io)
      if (!isMade) lines.push(`backed up ${sizeText(backup)} to ${folder}`)
      if (verify && !isMade) backup = await carryOut('verifyBackup', folder, flags, io)
      if (verify) lines.push(`verified: the backup of ${backup.created_at} in ${folder} can be restored`)
      printResult(io, flags, backup, () => lines.join('\n'))
    })

  withSettings(withJson(program.command('restore')), settings)
    .description('restore a backup into an empty database, along with its files')
    .argument('<folder>', 'a folder created by `celeriac backup`')
    .action(async (folder: string, flags: Flags) => {
      const backup = await carryOut('restoreBackup', folder, flags, io)
      printResult(io, flags, backup, () => [
        `restored ${sizeText(backup)}, as of ${backup.created_at}`,
        'next: celeriac migrate, then start the services',
      ])
    })

  withJson(program.command('store').description('move the artifact store').command('copy'))
    .description('copy an artifact store to another folder or bucket; run it again to resume or catch up')
    .argument('<from>', 'the current store: a folder, file:///path or s3://bucket/prefix')
    .argument('<to>', 'a new folder or prefix, or an earlier copy')
    .option('--checksum', 'also compare the content of files that the target has already')
    .action(async (from: string, to: string, flags: Flags) => {
      const { copyStore } = await import('../backup/store-copy.ts')
      const options = { ...progressTo(io, flags), checksum: flags['checksum'] === true }
      const copy = await withFileFaults(copyStore(parseRoot('FROM', from), parseRoot('TO', to), options))
      printResult(io, flags, copy, () => [
        `copied and verified ${sizeText(copy.copied)}; ${sizeText(copy.unchanged)} were there already`,
        'next: if the services were running, stop them and run this command again',
        `      then start them with CELERIAC_ARTIFACT_URL=${copy.to}`,
      ])
    })
}

function parseRoot(name: string, text: string): string {
  // A single letter is a drive of Windows, not a scheme.
  const url = artifactUrlSetting().safeParse(/^[a-z][a-z0-9+]+:\//i.test(text) ? text : fileUrlOf(text))
  if (!url.success || text === '')
    throw usageFault(`${name} must be a folder, file:///path or s3://bucket/prefix`)
  return artifactLayout(url.data).root
}

async function carryOut(
  action: 'makeBackup' | 'restoreBackup' | 'verifyBackup',
  folder: string,
  flags: Flags,
  io: Io,
): Promise<Backup> {
  const { config } = await readSettings(settings, flags)
  closeNewFiles(config)
  // The store takes long to load, and the other commands of services do not all need it.
  const { embeddedCopy, postgresCopy } = await import('../backup/database-copy.ts')
  const actions = await import('../backup/backup.ts')
  const { databaseUrl, dataDir } = config
  const database = databaseUrl === null ? embeddedCopy(join(dataDir, 'pglite')) : postgresCopy(databaseUrl)
  const artifactUrl = artifactLayout(artifactRootUrl(config)).root
  return withFileFaults(actions[action](resolve(folder), { database, artifactUrl }, progressTo(io, flags)))
}

async function withFileFaults<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (cause) {
    // A full disk or a missing right is no defect of ours, and Node's message names the file.
    if (cause instanceof Error && 'syscall' in cause)
      throw new CliFault('runFailed', cause.message, { cause })
    throw cause
  }
}

/** Progress is told in whole lines, because backups mostly write to the log of a timer. */
function progressTo(io: Io, flags: Flags): BackupProgress {
  const tell = (line: string): void => (flags['json'] === true ? undefined : io.err(line))
  const copied = { files: 0, bytes: 0 }
  let toldAt = Date.now()
  return {
    onStep: tell,
    onFile: (bytes) => {
      copied.files += 1
      copied.bytes += bytes
      if (Date.now() - toldAt < progressEveryMs) return
      toldAt = Date.now()
      tell(`  ${sizeText(copied)}`)
    },
  }
}

const sizeText = ({
  files,
  bytes,
  stored_bytes: stored = bytes,
}: Pick<Backup, 'files' | 'bytes' | 'stored_bytes'>): string =>
  `${files.toLocaleString('en')} files (${(stored / 1_048_576).toFixed(1)} MiB)`
