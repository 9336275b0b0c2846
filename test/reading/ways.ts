/** Takes files through every way of reading: the upload and its preview here, and a worker's ways in Python. */
import { readingOptionsSchema } from '@celeriac/contracts'
import { AppError, type DatasetRecord, type ReadingDoubt } from '@celeriac/core'
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect } from 'vitest'
import { makePreview } from '../../packages/tabular/src/preview/make-preview.ts'
import { uploaded } from '../../packages/tabular/test/uploaded.ts'
import { pinOf } from '../../packages/workflows/src/inputs/dataset-pins.ts'
import { python } from '../support/credit-evaluation.ts'

export interface Sample {
  readonly bytes: Buffer
  /** As the upload names them, but with `types` as a mapping. */
  readonly options: { readonly types?: Record<string, string>; readonly [name: string]: unknown }
}

/** For each column: its name, its type and its values. */
export type Table = unknown[][]

interface Outcome {
  readonly table?: Table
  readonly refused?: number | null
  readonly message?: string
  readonly warnings?: readonly { code: string; message: string }[]
}

export interface Ways {
  readonly upload: Outcome & { readonly doubts?: readonly ReadingDoubt[] }
  readonly worker: Partial<Record<'path' | 'folder' | 'blocks' | 'dataset' | 'batch', Outcome>>
}

const typeNames = { integer: 'int', number: 'float', boolean: 'bool', date: 'datetime' } as const

export async function readInEveryWay(samples: readonly Sample[]): Promise<Ways[]> {
  const root = await mkdtemp(join(tmpdir(), 'celeriac-reading-'))
  try {
    const [uploads, jobs] = [[] as Ways['upload'][], [] as object[]]
    for (const [number, sample] of samples.entries()) {
      const folder = join(root, 'inbox', String(number))
      await mkdir(folder, { recursive: true })
      for (const name of ['export', 'export (2)']) await writeFile(join(folder, name), sample.bytes)
      await writeFile(join(folder, 'export:Zone.Identifier'), '[ZoneTransfer]\r\nZoneId=3\r\n')
      const { pin = null, ...outcome } = await upload(sample, join(root, `stored-${number}.csv`))
      uploads.push(outcome)
      jobs.push({ path: join(folder, 'export'), params: paramsOf(sample), pin })
    }
    const program = join(import.meta.dirname, 'read_files.py')
    execFileSync(python, [program, root], { input: JSON.stringify(jobs), stdio: ['pipe', 'ignore', 'pipe'] })
    const results = JSON.parse(await readFile(join(root, 'results.json'), 'utf8')) as Ways['worker'][]
    return results.map((worker, number) => ({ upload: uploads[number]!, worker }))
  } finally {
    await rm(root, { recursive: true })
  }
}

const paramsOf = ({ options }: Sample) => ({
  ...options,
  ...(options['quote'] === 'none' && { quote: null }),
  ...(options['delimiter'] === 'tab' && { delimiter: '\t' }),
})

/** The table is that of the preview. */
async function upload({ bytes, options }: Sample, path: string): Promise<Ways['upload'] & { pin?: object }> {
  const { types, ...others } = options
  const query = Object.entries({ ...others, ...(types && { types: Object.entries(types).map(joinType) }) })
  const texts = query.map(([name, value]) => [name, Array.isArray(value) ? value : String(value)])
  try {
    const table = await uploaded(bytes, readingOptionsSchema.parse(Object.fromEntries(texts)))
    await writeFile(path, table.stored)
    const dataset = { ...table, uri: pathToFileURL(path).href, name: 'sample', rename: {} }
    const { rows } = await makePreview(path, dataset as unknown as DatasetRecord)
    return {
      table: table.columns.map(({ name, type }, at) => {
        const kind = typeNames[type as keyof typeof typeNames] ?? type
        return [name, kind, ...rows.map((row) => parseCell(row[at] ?? null, kind))]
      }),
      doubts: table.doubts,
      pin: pinOf(dataset as unknown as Parameters<typeof pinOf>[0]),
    }
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    const [{ line, message }] = error.details['problems'] as [{ line: number | null; message: string }]
    return { refused: line, message }
  }
}

const joinType = (pair: readonly string[]): string => pair.join(':')

function parseCell(cell: string | null, type: string): unknown {
  if (cell === null || type === 'string') return cell
  const text = cell.trim()
  if (type === 'bool') return text.toLowerCase() === 'true'
  if (type === 'int') return Number.isSafeInteger(Number(text)) ? Number(text) + 0 : text
  if (type === 'float') return /inf/i.test(text) ? (text.startsWith('-') ? '-inf' : 'inf') : Number(text)
  const [, day, clock = '00:00', fraction = '', zone = 'Z'] =
    /^(.{10})(?:.([\d:]+)(?:\.(\d+))?(.+)?)?$/.exec(text) ?? []
  const seconds = new Date(`${day}T${clock}${zone}`).toISOString().slice(0, 19)
  return Number(fraction) === 0 ? seconds : `${seconds}.${fraction.padEnd(6, '0')}`
}

/** These are no doubts. A read of a data set gives the first too, and the second is about what version 0.3 read by path. */
const otherWarnings = new Set(['numbers_read_as_text', 'converted_text'])

/** Every way has the upload's table or refuses its line. A read by path warns of its doubts, at the same cells. */
export function expectSameResults({ upload: { table, refused, doubts = [], message }, worker }: Ways): void {
  for (const [way, outcome] of Object.entries(worker)) {
    const reason = `${way}: ${outcome.message ?? message ?? ''}`
    const expected = way === 'folder' ? table?.map((column) => [...column, ...column.slice(2)]) : table
    expect({ table: outcome.table, refused: outcome.refused }, reason).toEqual({ table: expected, refused })
    if (table === undefined || way === 'dataset' || way === 'batch') continue
    const warnings = outcome.warnings?.filter(({ code }) => !otherWarnings.has(code)) ?? []
    expect(warnings.map(codeOf), way).toEqual(doubts.map(codeOf))
    for (const [at, { column, line, value }] of doubts.entries())
      if (column !== null && /^[ -~]*$/.test(value))
        expect(warnings[at]?.message, way).toContain(`column "${column}", line ${line}: "${value}"`)
  }
}

export const codeOf = ({ code }: { readonly code: string }): string => code
