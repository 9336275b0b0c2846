import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')

/** Runs a check of returned_models.py against the platform. */
export const runCheck = (platform: Platform, name: string) =>
  promisify(execFile)(python, [join(import.meta.dirname, 'returned_models.py'), name, platform.scratchDir], {
    env: {
      ...process.env,
      PYTHONPATH: join(root, 'packages', 'operators', 'src'),
      CELERIAC_SERVER: platform.api.url,
      CELERIAC_API_TOKEN: platform.api.token,
      CELERIAC_ENVIRONMENTS_DIR: join(platform.scratchDir, 'environments'),
    },
  })
