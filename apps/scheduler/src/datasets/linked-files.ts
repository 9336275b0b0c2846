/**
 * Keeps a data set equal to the file that it is linked to. The command line writes the link into the data directory of an
 * embedded platform. No route, document or backup can make or change one.
 */
import type { ProblemView } from '@celeriac/contracts'
import { AppError, isAppError, messageOf } from '@celeriac/core'
import { fieldProblem } from '@celeriac/runtime/http'
import { createHash } from 'node:crypto'
import { constants } from 'node:fs'
import { open, readFile, realpath, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { receiveDataset, type ReceiveDeps } from './receive-dataset.ts'
import { removeUnusedFile } from './remove-dataset.ts'

/** The content of `link.ID.json`. */
export interface FileLink {
  /** Name and team tell the data set from a later one with its id. */
  readonly dataset: { readonly id: number; readonly name: string; readonly team: string }
  readonly path: string
  /** The file that `path` led to when it was linked. */
  readonly realPath: string
  /** The data directory. A copy of it elsewhere must not read the files of the original. */
  readonly home: string
  /** The reading options that the document asked for. */
  readonly upload: unknown
}

/** A file that is younger may still be being written. */
const settleMs = 1_000

/** The function throws VALIDATION_DATASET_MISSING rather than leave old rows in place. Calls for one data set take turns. */
export function createFileRefresh(dataDir: string | undefined, deps: ReceiveDeps) {
  const turns = new Map<number, Promise<void>>()
  return (id: number): Promise<void> => {
    const start = (): Promise<void> => refresh(id, dataDir, deps)
    const turn = (turns.get(id) ?? Promise.resolve()).then(start, start)
    turns.set(id, turn)
    return turn
  }
}

async function refresh(id: number, dataDir: string | undefined, deps: ReceiveDeps): Promise<void> {
  const [old] = await deps.store.findDatasets([id])
  if (old === undefined) return
  const [owner] = await deps.store.findOwners([{ kind: 'dataset', name: String(id) }])
  const link = dataDir === undefined ? null : await readLink(dataDir, id).catch(() => null)
  if (link?.dataset.name !== old.name || link.dataset.team !== owner?.team)
    throw refusal(
      `data set ${id} is not linked to a file on this platform; as its local admin, run celeriac dags register with the document that has the path, or remove refresh`,
    )
  try {
    const age = Date.now() - (await stat(link.path)).mtimeMs
    if (age < settleMs) await sleep(Math.min(settleMs - age, settleMs))
    const hash = createHash('sha256')
    for await (const chunk of readUnchanged(link)) hash.update(chunk)
    if (hash.digest('hex') === (old.reading?.sourceSha256 ?? old.sha256)) return
    const file = { stream: Readable.from(readUnchanged(link)), fileName: basename(link.path), mediaType: '' }
    const query = { id, name: old.name, replace: true, needsRows: true }
    await receiveDataset(file, query, deps).finally(() => file.stream.destroy())
  } catch (error) {
    if (isAppError(error) && error.retryable) throw error
    const [first] = (isAppError(error) ? (error.details['problems'] ?? []) : []) as readonly ProblemView[]
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
    throw refusal(
      `cannot read ${link.path}: ${isMissing ? 'it does not exist' : (first?.message ?? messageOf(error))}`,
    )
  }
  await removeOldCopies(join(link.home, `link.${id}.copies`), old.uri, deps)
}

async function readLink(dataDir: string, id: number): Promise<FileLink | null> {
  const link = JSON.parse(await readFile(join(dataDir, `link.${id}.json`), 'utf8')) as FileLink
  return link.home === (await realpath(dataDir)) ? link : null
}

/** Throws before the last chunk counts as the end, if the file was changed or swapped meanwhile. */
async function* readUnchanged({ path, realPath }: FileLink): AsyncGenerator<Buffer> {
  const statLinked = async () => {
    if ((await realpath(path)) === realPath) return stat(realPath)
    throw new Error('it now leads to another file; publish the document again to allow that one')
  }
  const before = await statLinked()
  if (!before.isFile()) throw new Error('it is not a regular file')
  const handle = await open(realPath, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  const opened = await handle.stat()
  yield* handle.createReadStream()
  const isSame = [opened, await statLinked()].every(
    ({ ino, size, mtimeMs }) => ino === before.ino && size === before.size && mtimeMs === before.mtimeMs,
  )
  if (!isSame || Math.abs(Date.now() - before.mtimeMs) < settleMs / 2)
    throw new Error('it is being written; write it under another name, and then rename it')
}

/** Tries a few copies in turn, because each try searches all runs. A run that is being created may still pin the latest. */
async function removeOldCopies(list: string, latest: string, deps: ReceiveDeps): Promise<void> {
  const copies = (await readFile(list, 'utf8').catch(() => ''))
    .split('\n')
    .filter((uri) => uri && uri !== latest)
  for (const uri of copies.splice(0, 3)) if (!(await removeUnusedFile(uri, deps))) copies.push(uri)
  await writeFile(list, [...copies, latest].join('\n'))
}

const refusal = (message: string): AppError =>
  new AppError('VALIDATION_DATASET_MISSING', 'the DAG reads a file that is not available', {
    details: { problems: [{ ...fieldProblem('', message), code: 'dataset_missing' }] },
  })
