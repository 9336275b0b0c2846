/** Copies an artifact store to another, key for key, while services may be writing to the source. Nothing is deleted. */
import {
  commitMarker,
  incomingPrefix,
  exportsFolder,
  isColumnarCopy,
  isTemporaryFile,
  openStore,
  parseAttemptEntry,
  type ArtifactStore,
} from '@celeriac/artifacts'
import { Readable } from 'node:stream'
import { copyObject, hasSameContent, toCopyFault, type StorePair } from './object-copy.ts'

type ObjectHead = NonNullable<Awaited<ReturnType<ArtifactStore['head']>>>

export interface MirrorOptions {
  /** Attempts that commit later, by the source's clock, are left out. */
  readonly committedBy?: number
  /** Compares the content of every object that the target has already. */
  readonly checksum?: boolean
  readonly omittedFolder?: string
  readonly onFile: (bytes: number) => void
  readonly onUnchanged?: (bytes: number) => void
}

const runsAtOnce = 4
const objectsAtOnce = 6
/** An upload buffers several parts, so the number of large objects under way bounds the memory. */
const large = { bytes: 2 * 1024 ** 2, atOnce: 3 }
/** Probes, and files that a disk store is still writing, begin with a dot. The caller deals with `.store-id`. */
const isPrivate = (name: string): boolean => name.startsWith('.') || name === 'lost+found'

export class StoreMirror {
  readonly #roots: readonly [source: string, target: string]
  readonly #options: MirrorOptions
  readonly #largeCopies = new Set<Promise<unknown>>()

  constructor(source: string, target: string, options: MirrorOptions) {
    this.#roots = [source, target]
    this.#options = options
  }

  /** Data sets come before the runs that read them, and the cache after the runs that it points to. */
  async run(): Promise<void> {
    const root = this.#open()
    // These two may be links to other disks, which a listing leaves out.
    const folders = new Set(['datasets', 'runs'])
    const files: ObjectHead[] = []
    for await (const { name, isFolder } of root.from.list('')) {
      if (isPrivate(name) || name === exportsFolder || name === this.#options.omittedFolder) continue
      const file = isFolder ? null : await root.from.head(name)
      if (file === null) folders.add(name)
      else files.push(file)
    }
    for (const file of files) await this.#update(root, '', file, await root.to.head(file.key))
    for (const folder of folders) await (folder === 'runs' ? this.#copyRuns() : this.#copyFolder(folder))
  }

  async #copyFolder(folder: string): Promise<void> {
    const stores = this.#open(folder)
    const existing = await listByKey(stores.to)
    const isUnfinished = (key: string): boolean =>
      key.startsWith(incomingPrefix) || /^\w+\.removing\//.test(key)
    await forEach(stores.from.listObjects(''), objectsAtOnce * runsAtOnce, async (object) => {
      if (isUnfinished(object.key) || isColumnarCopy(`${folder}/${object.key}`)) return
      await this.#update(stores, folder, object, existing.get(object.key))
    })
  }

  async #copyRuns(): Promise<void> {
    const stores = this.#open('runs')
    await forEach(stores.from.list(''), runsAtOnce, async ({ name, isFolder }) => {
      if (isFolder && !isPrivate(name)) await this.#copyRun(name)
    })
  }

  /** A marker is copied after the files that it commits, so an interrupted copy has no incomplete output. */
  async #copyRun(id: string): Promise<void> {
    const { committedBy = Infinity } = this.#options
    const [stores, folder] = [this.#open('runs', id), `runs/${id}`]
    const [listed, existing] = await Promise.all([listByKey(stores.from), listByKey(stores.to)])
    const markers = [...listed.values()].filter(({ key }) => key === `${attemptOf(key)}/${commitMarker}`)
    const committed = new Set(
      markers.filter((each) => each.modifiedAt <= committedBy).map(({ key }) => attemptOf(key)),
    )
    // A listing is no snapshot: it may have passed an attempt's files just before they were written.
    const isAnyNew = markers.some(({ key }) => !existing.has(key))
    const objects = isAnyNew ? await listByKey(stores.from) : listed
    const files = [...objects.values()].filter(({ key }) => {
      const [, name = '', below = ''] = key.split('/')
      const kind = parseAttemptEntry(name)?.kind
      if (kind !== 'outputs') return kind !== 'staging'
      const needsMarker = /^[0-9a-f]{16}$/.test(below) || listed.has(`${attemptOf(key)}/${commitMarker}`)
      return below !== commitMarker && (!needsMarker || committed.has(attemptOf(key)))
    })
    await forEach(files, objectsAtOnce, async (file) => {
      // Retention is deleting an attempt whose file has gone.
      if (!(await this.#update(stores, folder, file, existing.get(file.key))))
        committed.delete(attemptOf(file.key))
    })
    await forEach(markers, objectsAtOnce, async (marker) => {
      if (committed.has(attemptOf(marker.key)))
        await this.#update(stores, folder, marker, existing.get(marker.key))
    })
  }

  /** Returns false if the object is no longer in the source. */
  async #update(
    stores: StorePair,
    folder: string,
    object: ObjectHead,
    copy?: ObjectHead | null,
  ): Promise<boolean> {
    const path = folder === '' ? object.key : `${folder}/${object.key}`
    if (isTemporaryFile(path)) return true
    try {
      if (copy && (await this.#isCurrent(stores, path, object, copy))) {
        this.#options.onUnchanged?.(object.bytes)
        return true
      }
      const bytes = await this.#copy(stores, object)
      if (bytes !== null) this.#options.onFile(bytes)
      return bytes !== null
    } catch (error) {
      throw toCopyFault(path, error)
    }
  }

  async #isCurrent(stores: StorePair, path: string, object: ObjectHead, copy: ObjectHead): Promise<boolean> {
    const [top, , , name = ''] = path.split('/')
    const kind = top === 'runs' ? parseAttemptEntry(name)?.kind : undefined
    // Logs only grow, so a longer one in the target is the newer one.
    if (object.bytes !== copy.bytes) return kind === 'log' && copy.bytes > object.bytes
    // Pointers, job files and live curves are rewritten at the same size, and the clocks of two stores cannot be relied on.
    const mayDiffer =
      top === 'cache' || kind === 'job' || kind === 'tracking' || object.modifiedAt > copy.modifiedAt
    return mayDiffer || this.#options.checksum === true ? hasSameContent(stores, object.key) : true
  }

  async #copy(stores: StorePair, { key, bytes }: ObjectHead): Promise<number | null> {
    if (bytes < large.bytes) return copyObject(stores, key, bytes)
    while (this.#largeCopies.size >= large.atOnce) await Promise.race(this.#largeCopies)
    const copying = copyObject(stores, key, bytes)
    const ended: Promise<unknown> = copying.catch(() => null).then(() => this.#largeCopies.delete(ended))
    this.#largeCopies.add(ended)
    return copying
  }

  #open(...segments: string[]): StorePair {
    const open = (root: string): ArtifactStore =>
      openStore([root, ...segments.map(encodeURIComponent)].join('/'))
    return { from: open(this.#roots[0]), to: open(this.#roots[1]) }
  }
}

/** `<operator>/<attempt>` of a key below a run. */
const attemptOf = (key: string): string => key.split('/', 2).join('/')

async function listByKey(store: ArtifactStore): Promise<Map<string, ObjectHead>> {
  const objects = new Map<string, ObjectHead>()
  for await (const object of store.listObjects('')) objects.set(object.key, object)
  return objects
}

/** After a failure it waits for the work under way, so that the caller can clean up. */
async function forEach<T>(
  items: Iterable<T> | AsyncIterable<T>,
  concurrency: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const running = new Set<Promise<void>>()
  const track = (item: T): Promise<void> => {
    const done: Promise<void> = work(item).finally(() => running.delete(done))
    running.add(done)
    return done
  }
  try {
    await Readable.from(items).forEach(track, { concurrency })
  } finally {
    await Promise.allSettled(running)
  }
}
