import { artifactLayout, fileUrlOf, receiveFile } from '@celeriac/artifacts'
import { AppError } from '@celeriac/core'
import { createHash, randomUUID } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { Staging } from '../src/formats/staging.ts'
import { readTable, type TableOptions } from '../src/read-table.ts'
import { checkOptions } from '../src/reading-options.ts'
import { parseRename } from '../src/columns/rename.ts'

/** What an upload makes of a file that arrives in three parts. Whatever happens, nothing may be left behind. */
export async function uploaded(content: string | Buffer, options: TableOptions = {}, maxBytes = 2 ** 32) {
  checkOptions(options)
  const bytes = Buffer.from(content)
  async function* chunks(): AsyncGenerator<Buffer> {
    yield* [bytes.subarray(0, 1), bytes.subarray(1, 7), bytes.subarray(7)]
  }
  const root = await mkdtemp(join(tmpdir(), 'celeriac-upload-'))
  const staging = new Staging(() => receiveFile(artifactLayout(fileUrlOf(root)), randomUUID()), maxBytes)
  try {
    const table = await readTable(chunks(), staging, parseRename([]), options)
    expect(await table.source.digest()).toBe(createHash('sha256').update(bytes).digest('hex'))
    const types = table.columns.map(({ type }) => type).join(' ')
    return {
      ...table,
      types,
      stored: await readFile(table.file.path, 'utf8'),
      doubts: table.reading?.doubts ?? [],
    }
  } finally {
    await staging.discard()
    const left = await readdir(join(root, 'datasets'))
    await rm(root, { recursive: true })
    expect(left).toEqual([])
  }
}

/** The first problem as `line: message; suggestion`. */
export async function refusal(...upload: Parameters<typeof uploaded>): Promise<string> {
  try {
    return `accepted: ${(await uploaded(...upload)).types}`
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    const [first] = (error.details['problems'] ?? []) as {
      line: number
      message: string
      suggestion: string
    }[]
    return first === undefined ? error.message : `${first.line}: ${first.message}; ${first.suggestion}`
  }
}
