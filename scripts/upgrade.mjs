// `npm run test:upgrade` runs the previous release and this version side by side (test/upgrade/main.ts). `-- --from REF`
// takes another commit. `-- --record COMMIT` freezes the data of that release instead (test/upgrade/frozen/record.ts).
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { build, ensurePackages, root } from './install.mjs'
import { ensurePython } from './python-env.mjs'

ensurePackages()
build()
const python = await ensurePython({ root, log: console.error })
const { ensureServices } = await import('./services.mjs')
const { status } = spawnSync(
  process.execPath,
  [
    '--conditions=@celeriac/source',
    '--import',
    'tsx',
    join(root, 'test', 'upgrade', process.argv.includes('--record') ? 'frozen/record.ts' : 'main.ts'),
    ...process.argv.slice(2),
  ],
  {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, ...(await ensureServices()), ...python.env, CELERIAC_PYTHON: python.python },
  },
)
process.exit(status ?? 1)
