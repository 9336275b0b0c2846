// Makes the repository's root the package `celeriac`: compiles the workspaces that it ships and lets them import each other
// by path, for there is no `@celeriac/…` where it is installed. `npm run pack` imports this. npm runs it as `prepare` when it
// packs, and in a clone of its own when it installs from a git URL. `prepare` also ends every `npm ci` in a checkout, where
// nothing is done. It is no `prepack` script, because npm would run that before `npm run pack` can check its argument.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ensurePackages, root } from './install.mjs'
import { importByPath } from './import-by-path.mjs'

const isPrepare = process.env.npm_lifecycle_event === 'prepare'
// npm says what it packs only when it packs.
const isPacking = !isPrepare || Boolean(process.env.npm_package_resolved)
if (isPacking) {
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc')
  if (!existsSync(compiler)) ensurePackages()
  execFileSync(process.execPath, [compiler, '-b', 'apps/cli'], { cwd: root, stdio: ['ignore', 2, 2] })
  for (const script of ['build-console.mjs', 'build-database.mjs'])
    execFileSync(process.execPath, [join(root, 'scripts', script)], { stdio: ['ignore', 2, 2] })
  importByPath(root)
  execFileSync(process.execPath, [join(root, 'scripts', 'bundle-cli.mjs')], { stdio: ['ignore', 2, 2] })
  // `npm run pack` writes this bundle into its own copies.
  if (isPrepare) {
    // It needs esbuild, which may have been installed only just now.
    const { bundleCommonJs } = await import('./bundle-library.mjs')
    await bundleCommonJs(root)
  }
}
