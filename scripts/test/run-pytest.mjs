// Runs the tests of the Python operators and reads the report.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { relative } from 'node:path'
import { root } from '../install.mjs'

/** @param {{ python: string, processes: number, files: readonly import('./selection.mjs').Selected[], seed: string, report: string, env: NodeJS.ProcessEnv }} run */
export async function runPytest({ python, processes, files, seed, report, env }) {
  const options = ['-q', '-rfEs', '--no-header', `--hypothesis-seed=${seed}`, `--junitxml=${report}`]
  if (processes > 1) options.push(`--numprocesses=${processes}`, '--dist=loadfile')
  const tests = files.flatMap(({ path, only, except = [] }) => [
    ...(only?.map((title) => `${path}::${title}`) ?? [path]),
    // pytest's ids begin at the folder of pyproject.toml.
    ...except.map((title) => `--deselect=${relative('packages/operators', path)}::${title}`),
  ])
  const pytest = spawn(python, ['-m', 'pytest', ...options, ...tests], { cwd: root, stdio: 'inherit', env })
  const [status] = await once(pytest, 'close')
  if (!existsSync(report))
    return { passed: 0, failed: 1, skipped: 0, failures: [{ name: 'pytest', message: 'left no report' }] }
  const [suite = ''] = /<testsuite [^>]*>/.exec(readFileSync(report, 'utf8')) ?? []
  const count = (name) => Number(new RegExp(`\\b${name}="(\\d+)"`).exec(suite)?.[1] ?? 0)
  const [all, failures, errors, skipped] = ['tests', 'failures', 'errors', 'skipped'].map(count)
  // pytest names them itself, in its last lines. A name that it does not find shows in its status alone.
  const failed = failures + errors || Number(status !== 0)
  return { passed: all - failures - errors - skipped, failed, skipped, failures: [] }
}
