import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { run } from '../version.ts'

export const setsFolder = join(import.meta.dirname, '..', 'sets')

/** Matches the data directory of a recording. */
export const recordedFolder = /\/tmp\/celeriac\/site-[\d.]+\/\w+/g

/** The file `contents.json` of a set. */
export interface Contents {
  readonly version: string
  readonly frozenAt: string
  readonly lastMigration: string
  /** The tables that have rows. */
  readonly tables: readonly string[]
  /** The Python packages that wrote its models, as `name==version`. */
  readonly libraries: readonly string[]
  readonly formats: readonly string[]
  /** The major version of PostgreSQL, if the set has an embedded database. */
  readonly embeddedPostgres?: string
}

/** Oldest first. */
export const listSets = (): Contents[] =>
  readdirSync(setsFolder)
    .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((version) => JSON.parse(readFileSync(join(setsFolder, version, 'contents.json'), 'utf8')))

/** Returns the library versions and format numbers with which the checkout in this folder writes its data. */
export function describeWriters(folder: string): Pick<Contents, 'libraries' | 'formats'> {
  const locks = ['', '-boosting', '-onnx'].map((name) =>
    join(folder, `packages/operators/requirements${name}.lock`),
  )
  const pins: string[] = locks
    .filter(existsSync)
    .flatMap((lock) => readFileSync(lock, 'utf8').match(/^[\w.-]+==\S+/gm) ?? [])
  const pattern = String.raw`("format":|\bformat:|newestPlanFormat =) [0-9]+`
  const sources = ['packages/operators/src', 'packages/core/src', 'apps/cli/src']
  const found = run('grep', ['-roE', '--include=*.py', '--include=*.ts', pattern, ...sources], folder)
  const formats = found
    .trim()
    .split('\n')
    .map((line) => basename(line).replace(/:.* /, ' '))
  return { libraries: pins.toSorted(), formats: [...new Set(formats)].toSorted() }
}
