/** The `task` commands ask the scheduler if there is one, and otherwise the journal of the application. */
import { ApiError, type Client } from '@celeriac/client'
import { listSetting, setting } from '@celeriac/runtime/config'
import type { Command } from 'commander'
import { callConfigSchema } from '../broker-config.ts'
import type { Cli, RemoteFlags } from '../cli.ts'
import { usageFault } from '../cli-fault.ts'
import { connectTo } from '../client/connect.ts'
import { placeOf } from '../client/place.ts'
import { clientConfigSchema, readSettings } from '../config.ts'
import { defineCommand, type CliCommand, type CommandTraits } from '../define-command.ts'
import type { JournalApp } from './journal-app.ts'
import type { CallSource } from './journal-calls.ts'

export const journalConfigSchema = {
  import: setting({
    type: listSetting(),
    env: 'CELERIAC_IMPORT',
    default: [],
    description: 'Without a scheduler: the modules that export your application, as for celeriac worker.',
  }),
  ...callConfigSchema,
  resultBackend: {
    ...callConfigSchema.resultBackend,
    description:
      "Without a scheduler or --import: the workers' Redis or PostgreSQL; default: the broker if it is Redis.",
  },
} as const

/** `isAlone` is set in the tasks-only package, which has no client of the scheduler. */
export type TaskCli = Cli & { readonly isAlone?: boolean }

export const defineCallCommand = (
  parent: Command,
  name: string,
  traits: CommandTraits,
  { isAlone }: TaskCli,
): CliCommand =>
  defineCommand(parent, name, traits).settings({
    ...(isAlone !== true && clientConfigSchema),
    ...journalConfigSchema,
  })

/** Resolves with null if the command must use the journal. */
export async function findScheduler(flags: RemoteFlags, { isAlone, io }: TaskCli): Promise<Client | null> {
  if (isAlone === true) return null
  const names = ['import', 'brokerUrl', 'amqpUrl', 'resultBackend'] as const
  if (names.some((name) => name in flags)) {
    if (!('server' in flags || 'context' in flags)) return null
    throw usageFault(
      'name either a scheduler (--server, --context) or an application (--import, --broker-url), not both',
    )
  }
  const place = await placeOf(flags)
  const client = await connectTo(place)
  // The same variables configure workers, so they count only where no scheduler is named and none answers.
  const loaded = place.isConfigured
    ? null
    : await readSettings(journalConfigSchema, { ...flags }).catch(() => null)
  if (loaded === null || names.every((name) => loaded.origins[name] === 'default')) return client
  const answer: unknown = await client.listTaskCalls({ limit: 1 }).catch((error: unknown) => error)
  if (!(answer instanceof ApiError && answer.status === 0)) return client
  if (flags.json !== true)
    io.err(`no scheduler answers at ${place.server}, so the application's own store is used`)
  return null
}

/** The queue and its drivers are loaded only here, so that the clients of the scheduler start fast. */
export async function withJournal(flags: object, work: (app: JournalApp) => Promise<void>): Promise<void> {
  const { openJournalApp } = await import('./journal-app.ts')
  const app = await openJournalApp(await readSettings(journalConfigSchema, { ...flags }))
  try {
    await work(app)
  } finally {
    await app.stop()
  }
}

/** `work` also gets the scheduler, if the calls come from there. */
export async function withCalls(
  flags: RemoteFlags,
  cli: TaskCli,
  work: (calls: CallSource, scheduler: Client | null) => Promise<void>,
): Promise<void> {
  const scheduler = await findScheduler(flags, cli)
  if (scheduler !== null) return work(scheduler, scheduler)
  const { serveFailures } = await import('./journal-calls.ts')
  return withJournal(flags, (app) => {
    if (flags.json !== true) cli.io.err(`reading ${app.source}`)
    return work(serveFailures(app), null)
  })
}
