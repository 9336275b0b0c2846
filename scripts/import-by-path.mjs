// Compiled workspaces import each other by name. Here the names become relative paths to the same files: a checkout runs as
// before, and the files also run where no workspace is linked.
import { readdirSync, readFileSync, renameSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { shippedWorkspaces } from './shipped-workspaces.mjs'

/** `from '…'`, `import '…'` and `import('…')`, as the compiler writes them. */
const imported = /(\b(?:from|import) ?\(?)(['"])(@celeriac\/[a-z-]+)((?:\/[a-z-]+)*)\2/g

/** @param {string} root of the repository; everything that the command needs is compiled */
export function importByPath(root) {
  const workspaces = shippedWorkspaces(root)
  for (const { directory } of workspaces.values())
    for (const name of readdirSync(join(directory, 'dist'), { recursive: true, encoding: 'utf8' }))
      if (/\.(?:js|d\.ts)$/.test(name)) linkFile(join(directory, 'dist', name), workspaces)
}

/** Bundlers can drop the unused parts of a namespace, but not of zod's export `z`, which holds 570 kB of them. */
const withZodNamespace = (text) => text.replace(/^import \{ z \} from 'zod'/m, "import * as z from 'zod'")

/**
 * Keeps a user's bundle small. esbuild would take all of msgpack's CommonJS build, and copy the doc comments of members,
 * which the declarations have too. Every line keeps its number.
 */
const shrink = (text) =>
  withZodNamespace(text)
    .replace("from '@msgpack/msgpack'", "from '@msgpack/msgpack/dist.esm/index.mjs'")
    .replace(/^ +\/\*\*\s(?:[^*]|\*(?!\/))*\*\/$/gm, (comment) => comment.replace(/.+/g, ''))

function linkFile(file, workspaces) {
  const text = readFileSync(file, 'utf8')
  const shakable = file.endsWith('.js') ? shrink(text) : withZodNamespace(text)
  const linked = shakable.replace(imported, (_, before, quote, name, subpath) => {
    const path = relative(dirname(file), entryOf(workspaces, name, subpath)).replaceAll(sep, '/')
    return `${before}${quote}${path.startsWith('.') ? path : `./${path}`}${quote}`
  })
  if (linked === text) return
  // Whole or not at all: processes may be running from these files.
  const draft = `${file}.${process.pid}.draft`
  writeFileSync(draft, linked)
  // A newer declaration file would make the next `tsc -b` compile every dependent again, and it writes in place.
  const { atime, mtime } = statSync(file)
  utimesSync(draft, atime, mtime)
  renameSync(draft, file)
}

function entryOf(workspaces, name, subpath) {
  const entry = workspaces.get(name)?.manifest.exports[`.${subpath}`]
  if (entry === undefined) throw new Error(`${name}${subpath} is imported, but is no part of the package`)
  return join(workspaces.get(name).directory, entry.default)
}
