/** Collects the files of one Python step: its own, and all that it imports or names, in turn. */
import { bundleContent, encodeBundle } from '@celeriac/artifacts'
import { decodeText, maxBundleBytes, maxBundleFiles, type BundleFiles } from '@celeriac/contracts'
import { bundlePathFault, findBundlePathFaults, nearestName } from '@celeriac/dag/names'
import { readFileSync, realpathSync } from 'node:fs'
import { posix } from 'node:path'
import { normalizePath, type Entry, type ProjectFolder } from './project-folder.ts'
import { scanPython, type Reference } from './scan-python.ts'
import type { ScriptFiles } from './script-files.ts'

export interface PackedStep {
  /** Null if there are errors. */
  readonly bundle: { readonly id: string; readonly files: BundleFiles } | null
  readonly errors: readonly string[]
  readonly warnings: readonly string[]
}

const privateKey = /-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[rn])+[A-Za-z0-9+/]/
const codingLine = /^(?:[ \t]*(?:#.*)?\n)?[ \t]*#.*?coding[:=][ \t]*([-\w.]+)/
const limitAdvice = 'upload large data as a data set, and install libraries through requirements'

export function packStep(
  file: string,
  project: ProjectFolder,
  script: ScriptFiles | null = null,
): PackedStep {
  return new Packer(file, project).pack(script)
}

class Packer {
  readonly #file: string
  readonly #project: ProjectFolder
  readonly #files = new Map<string, Buffer>()
  readonly #sources: { readonly path: string; readonly references: readonly Reference[] }[] = []
  readonly #excluded: string[] = []
  readonly #errors = new Set<string>()
  readonly #warnings = new Set<string>()
  #portPaths: readonly string[] = []
  #bytes = 0
  #isFull = false

  constructor(file: string, project: ProjectFolder) {
    this.#file = file
    this.#project = project
  }

  pack(script: ScriptFiles | null): PackedStep {
    this.#portPaths = script?.ports ?? []
    this.#addEntryFile()
    for (const entry of script?.named.flatMap((path) => this.#project.find(path) ?? []) ?? [])
      if (!entry.isFolder) this.#add(entry, 'args: ', this.#warnings)
    // The list grows while it is read.
    for (const { path, references } of this.#sources)
      for (const reference of references) this.#follow(reference, path)
    for (const { path, message } of findBundlePathFaults([...this.#files.keys()]))
      this.#errors.add(`the path ${path} ${message}`)
    const files = Object.fromEntries([...this.#files].map(([path, bytes]) => [path, bundleContent(bytes)]))
    const { id, json } = encodeBundle(files)
    if (Buffer.byteLength(json) > maxBundleBytes)
      this.#errors.add(`the files exceed ${maxBundleBytes / 1_048_576} MiB once encoded; ${limitAdvice}`)
    const [errors, warnings] = [[...this.#errors], [...this.#warnings]]
    return { bundle: errors.length === 0 ? { id, files } : null, errors, warnings }
  }

  #addEntryFile(): void {
    const [file, folder] = [this.#file, posix.dirname(this.#file)]
    const entry = bundlePathFault(file) === null ? this.#project.find(file) : undefined
    if (entry === undefined)
      this.#errors.add(
        `${file} must be a relative path inside the document's folder; move the file or the document`,
      )
    else if (entry === null) {
      const nearest = nearestName(posix.basename(file), this.#project.list(folder))
      const hint = nearest === undefined ? '' : `; did you mean ${posix.join(folder, nearest)}?`
      this.#errors.add(`there is no file ${file} in the document's folder${hint}`)
    } else if (entry.isFolder || !file.endsWith('.py')) this.#errors.add(`${file} is not a .py file`)
    else {
      this.#add(entry, '', this.#errors)
      // The worker imports the file as a member of its packages.
      if (folder !== '.') this.#addModule('.', folder.split('/'), '')
    }
  }

  #follow(reference: Reference, from: string): void {
    const place = `${from}, line ${reference.line}: `
    const folder = posix.dirname(from)
    if (reference.kind === 'module') {
      const { level, parts } = reference
      // These two folders are on the step's sys.path.
      const roots =
        level === 0 ? ['.', posix.dirname(this.#file)] : [posix.join(folder, '../'.repeat(level - 1))]
      for (const root of roots) this.#addModule(root, parts, place)
      return
    }
    if (reference.kind === 'exclude') return
    const entries = resolvePath(reference.path, folder).flatMap((path) => this.#project.find(path) ?? [])
    if (reference.kind === 'include') {
      if (entries.length === 0)
        this.#errors.add(`${place}there is no file or folder ${reference.path} to include`)
      for (const entry of entries) this.#addTree(entry, place, [])
    } else if (/[./]/.test(reference.path))
      // A bare word is more likely a column than a file, and a folder is packed only on request.
      for (const entry of entries) if (!entry.isFolder) this.#add(entry, place, this.#warnings)
  }

  #addModule(root: string, parts: readonly string[], place: string): void {
    let path = root
    for (const part of parts) {
      path = posix.join(path, part)
      const entry = this.#project.find(`${path}/__init__.py`) ?? this.#project.find(`${path}.py`)
      if (entry !== null && !entry.isFolder) this.#add(entry, place, this.#errors)
    }
  }

  /** `above` holds the real paths of the enclosing folders, so that a link to one of them ends the descent. */
  #addTree(entry: Entry, place: string, above: readonly string[]): void {
    // Hidden and generated files are expected inside a folder, and nobody misses them.
    if (above.length > 0 && /(?:hidden|generated)$/.test(entry.refusal ?? '')) return
    if (!entry.isFolder || entry.refusal !== null) {
      this.#add(entry, place, above.length === 0 ? this.#errors : this.#warnings)
      return
    }
    const real = realpathSync(entry.location)
    if (above.includes(real) || this.#isSkipped(entry.path)) return
    for (const name of this.#project.list(entry.path)) {
      const below = this.#project.find(`${entry.path}/${name}`)
      if (below !== null) this.#addTree(below, place, [...above, real])
    }
  }

  #isSkipped(path: string): boolean {
    const skipped = path.endsWith('.py') ? this.#excluded : [...this.#excluded, ...this.#portPaths]
    return this.#isFull || skipped.some((each) => `${path}/`.startsWith(`${each}/`))
  }

  /** `refused` takes the message if the file may not be packed. */
  #add({ path, location, bytes, refusal }: Entry, place: string, refused: Set<string>): void {
    if (this.#files.has(path) || this.#isSkipped(path)) return
    const refuse = (reason: string): void =>
      void refused.add(`${place}${path} ${reason}, so it is not packed`)
    if (refusal !== null) return refuse(refusal)
    if (this.#files.size === maxBundleFiles || this.#bytes + bytes > maxBundleBytes) {
      this.#isFull = true
      this.#errors.add(
        `${place}with ${path} the step exceeds ${maxBundleFiles} files or ${maxBundleBytes / 1_048_576} MiB; ${limitAdvice}, or add the comment "# celeriac: exclude ${path}"`,
      )
      return
    }
    const content = readFileSync(location)
    if (privateKey.test(content.toString('latin1'))) return refuse('holds a private key')
    this.#bytes += bytes
    this.#files.set(path, path.endsWith('.py') ? this.#readSource(path, content) : content)
  }

  /** Python ignores line ends and byte-order marks. Without them, a checkout on Windows has the same hash. */
  #readSource(path: string, content: Buffer): Buffer {
    const withUnixLines = (text: string): string => text.replaceAll(/\r\n?/g, '\n')
    const raw = withUnixLines(content.toString('latin1'))
    const [, coding = 'utf-8'] = codingLine.exec(raw) ?? []
    const isDeclared = !/^utf[-_]?8/i.test(coding)
    const decoded = isDeclared ? { text: raw } : decodeText(content)
    if ('problem' in decoded) {
      this.#errors.add(`${path}: ${decoded.problem}`)
      return content
    }
    const text = withUnixLines(decoded.text)
    const bytes = Buffer.from(text, isDeclared ? 'latin1' : 'utf8')
    const references = scanPython(isDeclared ? decodeAs(coding, bytes) : text)
    this.#sources.push({ path, references })
    for (const reference of references)
      if (reference.kind === 'exclude')
        this.#excluded.push(...resolvePath(reference.path, posix.dirname(path)))
    return bytes
  }
}

/** Code opens a path from the working directory, which is the document's folder, or from its own `__file__`. */
const resolvePath = (written: string, folder: string): string[] => [
  ...new Set([written, `${folder}/${written}`].map(normalizePath)),
]

/** Python knows more names of encodings than Node. Latin-1 still gets every ASCII name right. */
function decodeAs(coding: string, bytes: Buffer): string {
  const decoded = decodeText(bytes, coding)
  return 'text' in decoded ? decoded.text : bytes.toString('latin1')
}
