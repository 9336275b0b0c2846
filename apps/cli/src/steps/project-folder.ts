/** Finds the SQL and data files that a document names by their exact path. As in the packer, such a path overrules git. */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join, posix, relative, sep } from 'node:path'
import { findPythonSources } from '../project/python-jobs.ts'
import { projectFileName } from '../project/targets.ts'

export interface Entry {
  /** Relative to the document, with / between folders. */
  readonly path: string
  readonly location: string
  readonly isFolder: boolean
  readonly bytes: number
  /** Why it is never packed, as the end of a sentence about it. */
  readonly refusal: string | null
}

/** Reads the packer's own list, so that a document without code needs no Python. */
function readRefusedNames(): { secret: RegExp; generated: readonly string[] } {
  const file = join(findPythonSources(), 'celeriac/sdk/packing/refused_names.json')
  const names = JSON.parse(readFileSync(file, 'utf8')) as { secret: string; generated: string[] }
  return { ...names, secret: new RegExp(names.secret, 'i') }
}

export class ProjectFolder {
  readonly #root: string
  readonly #prefix: string
  readonly #listings = new Map<string, ReadonlyMap<string, string>>()
  #refusedNames: ReturnType<typeof readRefusedNames> | undefined

  constructor(documentFolder: string) {
    const home = realpathSync(documentFolder)
    const isTop = (folder: string): boolean =>
      [projectFileName, '.git'].some((name) => existsSync(join(folder, name)))
    let top = home
    while (!isTop(top) && dirname(top) !== top) top = dirname(top)
    this.#root = isTop(top) ? top : home
    this.#prefix = relative(this.#root, home)
  }

  /** Matches case exactly, as workers do, so that every system packs the same files. */
  find(path: string): Entry | null {
    const home = join(this.#root, this.#prefix)
    let location = home
    for (const part of path.split('/')) {
      if (part === '..' && location !== this.#root) {
        location = dirname(location)
        continue
      }
      const name = this.#listing(location).get(part.normalize('NFC'))
      if (name === undefined) return null
      location = join(location, name)
    }
    const entry = { path, location, isFolder: false, bytes: 0 }
    if (!existsSync(location)) return { ...entry, refusal: 'is a broken link' }
    const stats = statSync(location)
    const real = realpathSync(location)
    const target = relative(this.#root, real).split(sep)
    const isOutside = target[0] === '..' || isAbsolute(target.join(sep))
    const refusal =
      this.#refuseByName(path.split('/')) ??
      (isOutside
        ? 'is a link that leaves the project'
        : this.#refuseByName(relative(home, real).split(sep))) ??
      (stats.isFile() || stats.isDirectory() ? null : 'is not a regular file')
    return { ...entry, isFolder: stats.isDirectory(), bytes: stats.size, refusal }
  }

  #refuseByName(parts: readonly string[]): string | null {
    const { secret, generated } = (this.#refusedNames ??= readRefusedNames())
    for (const [index, name] of parts.entries()) {
      if (name === '..') continue
      const subject = index === parts.length - 1 ? 'is' : `is in ${name}, which is`
      if (name.startsWith('.')) return `${subject} hidden`
      if (secret.test(name)) return `${subject} named like a secret`
      if (generated.includes(name)) return `${subject} generated`
      const inside = this.#listing(join(this.#root, this.#prefix, ...parts.slice(0, index + 1)))
      if (name !== '' && (inside.has('pyvenv.cfg') || inside.has('conda-meta')))
        return `${subject} a virtual environment`
    }
    return null
  }

  /** Names on disk by their NFC form, because macOS may store accents decomposed. A file has none. */
  #listing(location: string): ReadonlyMap<string, string> {
    let listing = this.#listings.get(location)
    if (listing === undefined) {
      const names = existsSync(location) && statSync(location).isDirectory() ? readdirSync(location) : []
      listing = new Map(names.map((name) => [name.normalize('NFC'), name]))
      this.#listings.set(location, listing)
    }
    return listing
  }
}

/** Accepts `./a.py`, `a\b.py` and `folder/`, as people write them. */
export const normalizePath = (written: string): string =>
  posix.normalize(written.replaceAll('\\', '/')).replace(/(?<=.)\/$/, '')
