import type { Client } from '@celeriac/client'
import type { RemoteFlags } from '../cli.ts'
import { readAdminToken } from './admin-token-file.ts'
import { createCheckedClient } from './api-client.ts'
import { readLogin, type StoredLogin } from './login-file.ts'
import { placeOf, type Place } from './place.ts'

/** A client for the server that flags, environment or the data directory name. Nothing is sent yet. */
export const connect = async (flags: RemoteFlags): Promise<Client> => connectTo(await placeOf(flags))

export const connectTo = async (place: Place): Promise<Client> =>
  createCheckedClient(place.server, await tokenOf(place), place.team)

/**
 * A token that is named, else the login, else the admin token of a scheduler on this machine. Without a token the request
 * is sent anyway: the server's answer says it better than a guess here.
 */
async function tokenOf(place: Place): Promise<string | null> {
  if (place.token !== null) return place.token
  const login = await findLogin(place)
  return login === null ? readAdminToken(place.dataDir, place.server) : login.login.token
}

/** The team that lists are limited to. */
export const loadTeam = async (flags: RemoteFlags): Promise<string | undefined> => (await placeOf(flags)).team

/** The login at the server of this place, and the folder that holds it. */
export async function findLogin({
  server,
  dataDir,
  loginDir,
}: Place): Promise<{ readonly login: StoredLogin; readonly folder: string } | null> {
  const nearby = await readLogin(dataDir, server)
  if (nearby !== null) return { login: nearby, folder: dataDir }
  if (loginDir === dataDir) return null
  const own = await readLogin(loginDir, server)
  // One that has ended would stand before the admin token of whatever listens at this address today.
  return own === null || Date.parse(own.expires_at) <= Date.now() ? null : { login: own, folder: loginDir }
}
