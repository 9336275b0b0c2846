import { open } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { messageOf } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'

/**
 * Once glibc has freed a block of up to 32 MiB, it keeps up to twice that size in each thread's heap. PGlite's own 9 MB
 * buffer would cost 30 MB for good. A larger one has no such effect, and its untouched pages cost nothing.
 */
const bufferBytes = 33 * 2 ** 20

// TypeScript declares it only for browsers.
declare const WebAssembly: { compile(bytes: Uint8Array): Promise<object> }

let compiled: Promise<object> | undefined

/** PGlite's option with PostgreSQL's code, compiled once per process. If that fails, PGlite loads it and reports the cause. */
export const loadModuleOption = (
  logger?: Logger,
  compiling = (compiled ??= compileModule()),
): Promise<{ pgliteWasmModule?: object }> =>
  compiling.then(
    (pgliteWasmModule) => ({ pgliteWasmModule }),
    (error: unknown) => {
      logger?.warn(
        { reason: messageOf(error) },
        'pglite.wasm was not precompiled; the embedded database needs more memory',
      )
      return {}
    },
  )

async function compileModule(): Promise<object> {
  const library = createRequire(import.meta.url).resolve('@electric-sql/pglite')
  const file = await open(join(dirname(library), 'pglite.wasm'))
  try {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafeSlow(bufferBytes))
    if (bytesRead !== (await file.stat()).size) throw new Error('the module was not read in full')
    return await WebAssembly.compile(buffer.subarray(0, bytesRead))
  } finally {
    await file.close()
  }
}
