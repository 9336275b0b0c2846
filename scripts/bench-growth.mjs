// `npm run bench:growth [-- options]`: prepares everything and measures how costs grow with size.
import { spawnSync } from 'node:child_process'
import { build, ensurePackages, root } from './install.mjs'
import { ensurePython } from './python-env.mjs'

ensurePackages()
build()
const python = await ensurePython({ root, log: console.error })
const { ensureServices } = await import('./services.mjs')
const env = { ...process.env, ...python.env, ...(await ensureServices()), CELERIAC_PYTHON: python.python }
const args = ['--import', 'tsx', 'test/bench/growth/main.ts', ...process.argv.slice(2)]
process.exit(spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit', env }).status ?? 1)
