import type * as Fs from 'node:fs'
import type * as Module from 'node:module'
import { createRequire } from 'node:module'
import type * as Path from 'node:path'
import type * as Vm from 'node:vm'
import type * as Zlib from 'node:zlib'

// Importing a built-in module evaluates its lazy exports too, which takes longer than the rest of this file.
const require = createRequire(import.meta.url)
const fs = require('node:fs') as typeof Fs
const path = require('node:path') as typeof Path
const { Script } = require('node:vm') as typeof Vm
const { crc32 } = require('node:zlib') as typeof Zlib

/** `bundle.json`, as `scripts/bundle-cli.mjs` writes it. */
interface Manifest {
  /** The file of the code. Its name holds a hash, because V8 compares only the length of a source with its cache. */
  readonly file: string
  /** The bundle is stale if one of these files is newer than the manifest. An installed package has none of them. */
  readonly inputs: readonly string[]
}

/** A cache ends with its CRC-32, because V8 verifies none and crashes on damaged code. */
const checksumBytes = 4

/** A service may never exit by itself, and V8 drops code that has not run for a while. */
const saveAfterMs = 15_000

/**
 * Once glibc has freed a block of up to 32 MiB, it serves blocks of that size from its heap and keeps them when they are
 * freed. Reading into a larger buffer avoids that, so a service keeps less memory. Its untouched pages cost nothing.
 */
const scratchBytes = 33 * 2 ** 20

/**
 * Runs the bundle in this folder and returns its exports, or null if it is missing or stale. Compiled code is cached
 * beside it, like Python's `__pycache__`: the folder is as trustworthy as the code, and a rebuild clears it.
 */
export function loadBundle(folder: string, cacheName: string, isService = false): unknown {
  // A short command would only pay for the garbage collection that so large a buffer triggers.
  const scratch = isService ? Buffer.allocUnsafeSlow(scratchBytes) : null
  const bundle = process.features.require_module ? readCurrentBundle(folder, scratch) : null
  if (bundle === null) return null
  const { filename, source } = bundle
  const cacheFile = `${filename}.${cacheName}.${process.version}-${process.arch}.cache`
  const cachedData = readCache(cacheFile, filename, scratch)
  const script = new Script(source, { filename, cachedData })
  if (script.cachedDataRejected !== false) {
    const save = (exitCode = 0): void => {
      process.off('exit', save)
      // A command that failed has compiled too little.
      if (exitCode === 0) writeCache(cacheFile, () => script.createCachedData())
    }
    process.on('exit', save)
    setTimeout(save, saveAfterMs).unref()
  }
  const module = { exports: {} }
  const run = script.runInThisContext() as (module: object, require: NodeJS.Require, folder: string) => void
  run(module, createRequire(filename), path.dirname(filename))
  return module.exports
}

/**
 * Lets Node.js 22.8 and newer cache the compiled code of all modules that are loaded from now on. That includes a user's
 * modules, so the cache is used only if no one else can read or write it.
 */
export function enableModuleCache(folder: string): void {
  const { enableCompileCache } = require('node:module') as Partial<typeof Module>
  const user = process.geteuid?.()
  if (enableCompileCache === undefined || user === undefined) return
  const cache = path.join(folder, `modules.${user}.cache`)
  try {
    if (!fs.existsSync(cache)) fs.mkdirSync(cache, 0o700)
    const { uid, mode } = fs.lstatSync(cache)
    if (uid === user && (mode & 0o077) === 0) enableCompileCache(cache)
  } catch {
    // A read-only installation compiles at every start.
  }
}

function readCurrentBundle(
  folder: string,
  scratch: Buffer | null,
): { filename: string; source: string } | null {
  try {
    const manifestFile = path.join(folder, 'bundle.json')
    const builtAt = fs.statSync(manifestFile).mtimeMs
    const { file, inputs } = JSON.parse(fs.readFileSync(manifestFile, 'utf8')) as Manifest
    const changedAt = (input: string): number =>
      fs.statSync(path.join(folder, input), { throwIfNoEntry: false })?.mtimeMs ?? 0
    if (inputs.some((input) => changedAt(input) > builtAt)) return null
    const filename = path.join(folder, file)
    const descriptor = fs.openSync(filename, 'r')
    try {
      // A bundle is ASCII, so it needs no decoding.
      return { filename, source: readWhole(descriptor, scratch).toString('latin1') }
    } finally {
      fs.closeSync(descriptor)
    }
  } catch {
    return null
  }
}

/** A cache is executable. Accept it only if no one but this user or the owner of the code can have written it. */
function readCache(file: string, codeFile: string, scratch: Buffer | null): Buffer | undefined {
  let descriptor: number | undefined
  try {
    descriptor = fs.openSync(file, 'r')
    const { uid, mode } = fs.fstatSync(descriptor)
    const hasTrustedOwner = uid === process.geteuid?.() || uid === fs.statSync(codeFile).uid
    if (!hasTrustedOwner || (mode & 0o022) !== 0) return undefined
    const stored = readWhole(descriptor, scratch)
    const code = stored.subarray(0, -checksumBytes)
    return stored.readUInt32LE(code.length) === crc32(code) ? code : undefined
  } catch {
    return undefined
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor)
  }
}

/** The result is valid until `scratch` is used again. */
function readWhole(descriptor: number, scratch: Buffer | null): Buffer {
  if (scratch === null) return fs.readFileSync(descriptor)
  const length = fs.readSync(descriptor, scratch, { position: 0 })
  return length === fs.fstatSync(descriptor).size ? scratch.subarray(0, length) : fs.readFileSync(descriptor)
}

function writeCache(file: string, serialize: () => Buffer): void {
  const draft = `${file}.${process.pid}`
  try {
    // Open first, so that a read-only installation does not pay for serializing.
    const descriptor = fs.openSync(draft, 'wx', 0o644)
    try {
      const [code, checksum] = [serialize(), Buffer.alloc(checksumBytes)]
      checksum.writeUInt32LE(crc32(code))
      for (const part of [code, checksum]) fs.writeFileSync(descriptor, part)
      fs.renameSync(draft, file)
    } finally {
      fs.closeSync(descriptor)
      fs.rmSync(draft, { force: true })
    }
  } catch {
    // The next start compiles again.
  }
}
