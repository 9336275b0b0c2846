// `npm run docs`: builds the documentation site into docs/.vitepress/dist and serves it. With `--build` it only builds.
// The build fails on a dead link.
import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './install.mjs'

const docs = join(root, 'docs')
const installed = join(docs, 'node_modules', '.package-lock.json')
const vitepress = join(docs, 'node_modules', 'vitepress', 'bin', 'vitepress.js')

/** @param {string} program @param {string[]} args */
function run(program, ...args) {
  const { status } = spawnSync(program, args, { cwd: docs, stdio: 'inherit' })
  if (status !== 0) process.exit(status ?? 1)
}

if (
  !existsSync(installed) ||
  statSync(installed).mtimeMs < statSync(join(docs, 'package-lock.json')).mtimeMs
) {
  console.error('Installing the site generator …')
  run('npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error')
}
run(process.execPath, vitepress, 'build')
// VitePress' own preview server listens on every interface, so Vite serves the files.
const vite = join(docs, 'node_modules', 'vite', 'bin', 'vite.js')
if (!process.argv.includes('--build'))
  run(process.execPath, vite, 'preview', '--outDir', '.vitepress/dist', '--host', '127.0.0.1')
