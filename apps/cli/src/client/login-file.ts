import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { jsonOf, writeOwnerFile } from './user-files.ts'

const loginFileSchema = z.object({
  server: z.string(),
  username: z.string(),
  token: z.string(),
  expires_at: z.string(),
})
export type StoredLogin = z.output<typeof loginFileSchema>

const fileOf = (dataDir: string): string => join(dataDir, 'login.json')

/** The login at this server, if there is one. The token of one server is never sent to another. */
export async function readLogin(dataDir: string, server: string): Promise<StoredLogin | null> {
  let text: string
  try {
    text = await readFile(fileOf(dataDir), 'utf8')
  } catch {
    return null
  }
  const login = loginFileSchema.safeParse(jsonOf(text))
  return login.success && login.data.server === originOf(server) ? login.data : null
}

/** Keeps a login, readable by its owner only; it takes the place of the one before. */
export async function writeLogin(dataDir: string, login: StoredLogin): Promise<string> {
  const file = fileOf(dataDir)
  await writeOwnerFile(file, { ...login, server: originOf(login.server) })
  return file
}

export const removeLogin = (dataDir: string): Promise<void> => rm(fileOf(dataDir), { force: true })

const originOf = (server: string): string => server.replace(/\/+$/, '')
