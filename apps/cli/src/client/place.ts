import type { ConfigOrigin } from '@celeriac/runtime/config'
import { join } from 'node:path'
import type { RemoteFlags } from '../cli.ts'
import { CliFault, usageFault } from '../cli-fault.ts'
import { clientConfigSchema, readSettings } from '../config.ts'
import { readContexts, type Context, type Contexts } from './contexts-file.ts'
import { findRunningServer } from './installation.ts'
import { userFolder } from './user-files.ts'

/** The server that a command talks to, and where what it needs for that is kept. */
export interface Place {
  readonly server: string
  /** A flag, a variable, the configuration file or a context names the server. */
  readonly isConfigured: boolean
  /** Token that was named; null = the login, else the admin token. */
  readonly token: string | null
  readonly dataDir: string
  /** Folder of the login. That of the user counts in every folder, unless a data directory was named. */
  readonly loginDir: string
  readonly context: string | null
  readonly team?: string | undefined
}

const rank: Readonly<Record<ConfigOrigin, number>> = { flag: 3, environment: 2, file: 1, default: 0 }

/**
 * The server by the nearest word on it: flags before variables before the configuration file before the context in use
 * before the running installation before the default. Of a server and a context that are named in the same way the
 * server counts.
 */
export async function placeOf(flags: RemoteFlags): Promise<Place> {
  const { config, origins } = await readSettings(clientConfigSchema, { ...flags })
  if (origins.server === 'flag' && origins.context === 'flag')
    throw usageFault('use either --server or --context, not both')
  const isContextNamed = config.context !== null && rank[origins.context] > rank[origins.server]
  const contexts = isContextNamed || origins.server === 'default' ? await readContexts() : null
  const name = isContextNamed ? config.context : (contexts?.current ?? null)
  const context = contexts === null || name === null ? null : findContext(contexts, name)
  const isConfigured = context !== null || origins.server !== 'default'
  const server = (isConfigured ? context?.server : await findRunningServer(config.dataDir)) ?? config.server
  const ownDataDir = origins.dataDir === 'default' ? (context?.data_dir ?? null) : config.dataDir
  return {
    server,
    isConfigured,
    token: config.token,
    team: config.team ?? context?.team,
    dataDir: ownDataDir ?? config.dataDir,
    loginDir: ownDataDir ?? userLoginDir(server),
    context: context === null ? null : name,
  }
}

/** Throws `notFound`, with the names that there are. */
export function findContext({ contexts }: Contexts, name: string): Context {
  const context = Object.hasOwn(contexts, name) ? contexts[name] : undefined
  if (context !== undefined) return context
  const names = Object.keys(contexts).join(', ')
  throw new CliFault('notFound', `there is no context ${name}`, {
    hint: names === '' ? 'add one with celeriac context add NAME --server URL' : `there are: ${names}`,
  })
}

/** One folder for each server, by its address without the scheme. */
const userLoginDir = (server: string): string =>
  join(userFolder(), 'logins', encodeURIComponent(server.replace(/^\w+:\/\//, '').replace(/\/+$/, '')))
