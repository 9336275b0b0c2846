import { delimiter, join } from 'node:path'
import { root } from './processes.ts'

const folder = join(import.meta.dirname, 'other-systems')

/** Variables under which Node.js and Python processes lack what that system lacks, and take their fallbacks. */
export const imitateSystem = (system: 'darwin' | 'win32'): Record<string, string> => ({
  TEST_SYSTEM: system,
  NODE_OPTIONS: `--require ${JSON.stringify(join(folder, 'preload.cjs'))}`,
  PYTHONPATH: [folder, join(root, 'packages/operators/src')].join(delimiter),
})
