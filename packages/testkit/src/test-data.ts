import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'

const root = join(import.meta.dirname, '..', '..', '..')
const packed = join(root, 'test', 'data')
const unpacked = join(root, '.cache', 'test-data')

/** Names of the data sets in test/data, whose README says whose they are. */
export type DataSetName = 'UCI_Credit_Card' | 'dated_counts' | 'iris' | 'titanic' | 'winequality_red'

/**
 * The path of a data set as a CSV file. Unpacked by whoever needs it first, and kept; written beside and renamed, since
 * other test processes read it at the same time.
 */
export function dataSet(name: DataSetName): string {
  const path = join(unpacked, `${name}.csv`)
  if (existsSync(path)) return path
  mkdirSync(unpacked, { recursive: true })
  const draft = `${path}.${randomUUID()}`
  writeFileSync(draft, gunzipSync(readFileSync(join(packed, `${name}.csv.gz`))))
  renameSync(draft, path)
  return path
}

/** A document with Chinese names, nulls and canvas data, which reads the credit data as data set 40. */
export const creditDocument = (): string => readFileSync(join(packed, 'credit-default.yaml'), 'utf8')
