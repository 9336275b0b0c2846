// Runs vitest and reads its report.
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../install.mjs'
import { waitForExit } from './cpu-time.mjs'
import { failIfUnexplained } from './summary.mjs'

/**
 * @param {{ files: readonly import('./selection.mjs').TestFile[], report: string, env: NodeJS.ProcessEnv, node?: string }} run
 *   `node`: the program that runs the tests, default this one
 * @returns {Promise<import('./summary.mjs').Outcome>}
 */
export async function runVitest({ files, report, env, node = process.execPath }) {
  const vitest = spawn(
    node,
    [
      join(root, 'node_modules', 'vitest', 'vitest.mjs'),
      'run',
      '--reporter=minimal',
      `--reporter=${join(import.meta.dirname, 'vitest-reporter.mjs')}`,
      ...new Set(files.map(({ part }) => `--project=${part}`)),
      ...files.map(({ path }) => join(root, path)),
    ],
    { cwd: root, stdio: 'inherit', env: { ...env, CELERIAC_TEST_REPORT: report } },
  )
  const { status, cpuSeconds } = await waitForExit(vitest)
  const outcome = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : null
  return { ...failIfUnexplained('vitest', status, outcome), cpuSeconds }
}
