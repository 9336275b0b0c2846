// Runs the static checks beside the tests. They have a low priority, so they mostly use the time in which tests wait.
import { spawn } from 'node:child_process'
import { root } from '../install.mjs'
import { waitForExit } from './cpu-time.mjs'

/** Arguments of `npm run`. */
const checks = [['lint'], ['typecheck'], ['lint:python'], ['lint:unused'], ['format']]

/**
 * Runs one check after the other. A failure is printed at once, and the remaining checks still run.
 *
 * @param {{ scripts?: readonly (readonly string[])[], cwd?: string, log?: (text: string) => void }} [options]
 */
export async function runChecks({ scripts = checks, cwd = root, log = console.log } = {}) {
  const failures = []
  const costs = {}
  for (const script of scripts) {
    const name = `npm run ${script.join(' ')}`
    const child = spawn('nice', ['-n', '10', 'npm', 'run', '--silent', ...script], {
      cwd,
      // Each further thread of the linter would work out the same types again.
      env: { ...process.env, GOMAXPROCS: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text) => (output += text))
    const { status, cpuSeconds } = await waitForExit(child)
    costs[name] = cpuSeconds
    log(status === 0 ? `passed: ${name}` : `FAILED ${name}\n${output}`)
    if (status !== 0) failures.push({ name, message: output.trim().split('\n').slice(-30).join('\n') })
  }
  const cpuSeconds = Object.values(costs).reduce((sum, seconds) => sum + seconds, 0)
  return {
    passed: scripts.length - failures.length,
    failures,
    skipped: [],
    leftOut: [],
    costs,
    cpuSeconds,
  }
}
