// Packs an empty embedded database, because unpacking one is several times faster than initdb. Run it after `tsc -b`.
import { packTar } from 'modern-tar/fs'
import { createWriteStream, statSync } from 'node:fs'
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { constants, createBrotliCompress } from 'node:zlib'

const root = join(import.meta.dirname, '..')
const archive = join(root, 'packages/store/dist/empty-database.tar.br')
const changedAt = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0

// The archive has no tables of ours, so only another version of PGlite makes it stale.
if (changedAt(archive) < changedAt(join(root, 'package-lock.json'))) {
  const { PGlite } = await import('@electric-sql/pglite')
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-initdb-'))
  const draft = `${archive}.${process.pid}`
  // A window of 16 MiB spans the three databases that initdb makes, which are nearly equal.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 }
  try {
    await (await PGlite.create(folder)).close()
    await pipeline(packTar(folder), createBrotliCompress({ params }), createWriteStream(draft))
    await rename(draft, archive)
  } finally {
    await rm(folder, { recursive: true })
  }
}
