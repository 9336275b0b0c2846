import { findHomeFolder } from '@celeriac/runtime/config'
import { join, dirname } from 'node:path'
import { chmod, mkdir, rename, writeFile } from 'node:fs/promises'
import { processEnv } from '../config.ts'

/**
 * Where the command line keeps what belongs to the user and not to one data directory: contexts, and logins that count in
 * every folder. By the XDG rules, also on macOS, where people look for the files of command lines in the same place.
 */
export function userFolder(): string {
  const { XDG_CONFIG_HOME: xdg = '', APPDATA: windows = '' } = processEnv()
  return join(xdg || windows || join(findHomeFolder(), '.config'), 'celeriac')
}

/** Writes a JSON file that only its owner can read. Readers see the old content or the new one, never a part of it. */
export async function writeOwnerFile(file: string, content: unknown): Promise<void> {
  const draft = `${file}.${process.pid}`
  await mkdir(dirname(file), { recursive: true, mode: 0o700 })
  await writeFile(draft, `${JSON.stringify(content)}\n`, { mode: 0o600 })
  // The mode above counts for new files only.
  await chmod(draft, 0o600)
  await rename(draft, file)
}

/** Text that is not JSON gives undefined, which the caller's schema refuses like any other wrong value. */
export function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text) as unknown
  } catch {
    return undefined
  }
}
