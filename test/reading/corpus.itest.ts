/** The upload (TypeScript) and reading by path (Python) each have the rules for reading. This holds them equal. */
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { beforeAll, expect, test } from 'vitest'
import { parse } from 'yaml'
import { codeOf, expectSameResults, readInEveryWay, type Sample, type Ways } from './ways.ts'

interface Entry {
  readonly text: string
  readonly saved_as?: 'utf16le' | 'latin1' | 'gzip'
  readonly options?: Sample['options']
  readonly table?: Record<string, unknown[]>
  readonly doubts?: string[]
  readonly refused?: number | null
}

const corpus = Object.entries(
  parse(readFileSync(new URL('corpus.yaml', import.meta.url), 'utf8')) as Record<string, Entry>,
).map(([name, entry], number) => ({ name, number, ...entry }))

let results: Ways[] = []

beforeAll(async () => {
  results = await readInEveryWay(
    corpus.map(({ text, saved_as: form, options = {} }) => ({
      bytes: form === 'gzip' ? gzipSync(text) : Buffer.from(text, form),
      options,
    })),
  )
})

test.each(corpus)('every way of reading agrees on $name', ({ number, table, refused, doubts = [] }) => {
  const ways = results[number]!
  const { upload } = ways
  expect(upload.refused, upload.message).toBe(refused)
  expect(upload.table && Object.fromEntries(upload.table.map(([name, ...rest]) => [name, rest]))).toEqual(
    table,
  )
  expect(upload.doubts?.map(codeOf) ?? []).toEqual(doubts)
  expectSameResults(ways)
})
