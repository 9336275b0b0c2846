import { messageOf } from '@celeriac/core'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { usageFault } from '../../cli-fault.ts'

/** Files that are written to be edited are never overwritten. Commands ask before they do anything else. */
export function refuseExisting(file: string): void {
  if (existsSync(file)) throw usageFault(`${file} already exists; move it, or choose another path`)
}

export async function writeNewFile(file: string, content: string | Uint8Array): Promise<void> {
  try {
    await mkdir(dirname(file), { recursive: true })
    await writeFile(file, content, { flag: 'wx' })
  } catch (error) {
    throw usageFault(`${file} cannot be written: ${messageOf(error)}`)
  }
}

export { shellWord } from '@celeriac/core'
