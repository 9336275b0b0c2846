import { hideUrlSecrets } from '@celeriac/runtime/config'
import type { MigrationStatus } from '@celeriac/store'
import { join } from 'node:path'
import { printJson, printResult, type AddCommands } from '../../cli.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { migrateConfigSchema } from '../../services/migrate-config.ts'

type Flags = Readonly<Record<string, unknown>>

export const migrateCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'migrate', { group: 'Maintenance', json: 'migrated' })
    .description('migrate the database to this version; safe to run repeatedly or concurrently')
    .examples('celeriac migrate', 'celeriac migrate --status --json')
    .jsonWith('--status', 'migrationStatus')
    .settings(migrateConfigSchema)
    .option(
      '--status',
      'only show pending migrations, and whether this version can use the database as it is',
    )
    .option('--dry-run', 'the same as --status')
    .action(async (flags: Flags) => {
      const { config, warnings } = await readSettings(migrateConfigSchema, flags)
      for (const warning of warnings) io.err(`warning: ${warning}`)
      const { migrate, migrationStatus } = await import('@celeriac/store/migrate')
      const target =
        config.databaseUrl === null
          ? { dataDir: join(config.dataDir, 'pglite') }
          : { url: config.databaseUrl }
      if (flags['json'] !== true)
        io.err(`database: ${'url' in target ? hideUrlSecrets(target.url) : `embedded, in ${target.dataDir}`}`)
      if (flags['status'] === true || flags['dryRun'] === true) {
        const status = await migrationStatus(target)
        if (flags['json'] === true) printJson(io, status)
        else
          io.out(
            `${status.state}: ${status.applied.length} applied, ${pendingText(status)}${aheadText(status)}`,
          )
        return
      }
      const applied = await migrate(target)
      printResult(io, flags, { applied }, () =>
        applied.length === 0 ? 'the database is up to date' : `migrated: ${applied.join(', ')}`,
      )
    })
}

const pendingText = ({ pending }: MigrationStatus): string =>
  pending.length === 0
    ? 'none pending'
    : `pending: ${pending.map(({ name, kind }) => `${name} (${kind})`).join(', ')}`

/** Migrations of newer versions, and whether this one may go on with them. */
const aheadText = ({ unknown, breaking }: MigrationStatus): string =>
  unknown.length === 0
    ? ''
    : `; ahead of this version: ${unknown
        .map(
          (name) =>
            `${name} (${breaking.includes(name) ? 'breaking: this version is refused' : 'compatible'})`,
        )
        .join(', ')}`
