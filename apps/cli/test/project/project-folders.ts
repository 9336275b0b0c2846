import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'

type Files = Readonly<Record<string, string | Buffer>>

export function writeFiles(folder: string, files: Files): string {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content)
  }
  return folder
}

/** A folder that is deleted after the test. */
export function createFolder(files: Files = {}): string {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac_project_'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return writeFiles(folder, files)
}

export const yamlDag = (name: string, operator = '{ wait: 0 }', top = ''): string =>
  `name: ${name}\n${top}\ndag:\n  operator_details:\n    a: ${operator}\n`

export const pythonDag = (name: string, head = ''): string =>
  `from celeriac import dag, wait\n${head}\n@dag\ndef ${name}():\n    wait.duration(0)\n`
