/** Checks of the paths that users give, for cases in which Node.js would not name the path, or only after long work. */
import { hasFileModes } from '@celeriac/runtime/system'
import type { Command } from 'commander'
import type { Stats } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { CliFault, usageFault } from './cli-fault.ts'

const folderFault = (path: string): CliFault => usageFault(`${path} is a folder; pass a file`)
const tryStat = (path: string): Promise<Stats | null> => stat(path).catch(() => null)

export async function requireReadableFile(path: string): Promise<void> {
  const found = await stat(path)
  if (found.isDirectory()) throw folderFault(path)
  // Opening and closing a named pipe would end its writer.
  if (found.isFile()) await (await open(path)).close()
}

/** Checks `--out`, `--output`, `--python` and every flag that ends in `-dir`, before the command starts its work. */
export async function checkPathOptions(command: Command): Promise<void> {
  for (const option of command.options) {
    const path: unknown = command.getOptionValue(option.attributeName())
    if (typeof path !== 'string') continue
    if (/--out(put)? <file>/.test(option.flags)) await checkOutputFile(path)
    // A worker that runs only plain tasks needs no Python.
    if (option.name() === 'python' && command.name() !== 'worker' && path.includes('/'))
      await checkInterpreter(path)
    if (option.name().endsWith('-dir') && (await tryStat(path))?.isFile() === true)
      throw new CliFault('config', `--${option.name()}: ${path} is a file; pass a folder`, {
        code: 'CONFIG_INVALID',
      })
  }
}

async function checkInterpreter(path: string): Promise<void> {
  const found = await tryStat(path)
  if (found?.isFile() === true && (!hasFileModes || (found.mode & 0o111) !== 0)) return
  throw new CliFault('unavailable', `--python: ${path} is not a program`, {
    code: 'EXECUTOR_UNAVAILABLE',
    hint: 'pass the interpreter itself, such as .venv/bin/python',
  })
}

async function checkOutputFile(path: string): Promise<void> {
  if ((await tryStat(path))?.isDirectory() === true) throw folderFault(path)
  if ((await tryStat(dirname(path)))?.isDirectory() !== true)
    throw new CliFault('notFound', `cannot write ${path}: there is no folder ${dirname(path)}`)
}
