import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join, parse } from 'node:path'
import { buildSync } from 'esbuild'

const packages = join(import.meta.dirname, '../..')
// Threads look for installed packages from the bundle's folder, so it is inside the checkout.
const cache = join(packages, '../.cache')
/** The queue starts its children and threads from files beside its own code. */
const queueEntries = ['worker/pool/child-main.js', 'limits/lease-thread-main.js'].map((file) =>
  join(packages, 'queue/dist', file),
)

/**
 * Bundles programs with the compiled packages, for tests that start them many times. Node.js spends most of a start on
 * finding and linking hundreds of modules. The programs keep their names, and share one copy of each module.
 */
export function bundlePrograms(...files: string[]) {
  mkdirSync(cache, { recursive: true })
  const outdir = mkdtempSync(join(cache, 'programs-'))
  buildSync({
    entryPoints: [...files, ...queueEntries],
    entryNames: '[name]',
    outdir,
    bundle: true,
    splitting: true,
    keepNames: true,
    platform: 'node',
    format: 'esm',
    // The broker would use a fallback with a bundled amqplib.
    external: ['amqplib'],
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
    // The store finds its migrations by this path.
    define: { 'import.meta.dirname': JSON.stringify(join(packages, 'store/dist/migration')) },
    logLevel: 'error',
  })
  return {
    paths: files.map((file) => join(outdir, `${parse(file).name}.js`)),
    remove: () => rmSync(outdir, { recursive: true }),
  }
}
