// `npm run demo`: installs what is missing, then runs the sample DAG on real data in one process and predicts a row.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { build, ensurePackages, root } from './install.mjs'
import { ensurePython } from './python-env.mjs'
import { requireOperatorSystem } from './system.mjs'

requireOperatorSystem('npm run demo')
ensurePackages()
build()
const python = await ensurePython({ log: console.error })
// Ctrl-C ends the demo, which stops in order; this process waits for it.
process.on('SIGINT', () => {})
const { status } = spawnSync(
  process.execPath,
  [join(root, 'apps', 'cli', 'bin', 'celeriac.cjs'), 'demo', ...process.argv.slice(2)],
  {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, ...python.env, CELERIAC_PYTHON: python.python },
  },
)
if (status === 0) {
  // To standard error: with --json, standard output is for programs.
  console.error('\nThe command `celeriac` in this shell:')
  console.error(`  export PATH="${join(root, 'node_modules', '.bin')}:$PATH"`)
  console.error('in every shell: npm link (undone by npm unlink --global celeriac)')
}
process.exit(status ?? 1)
