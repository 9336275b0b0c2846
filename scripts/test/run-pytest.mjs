// Runs the tests of the Python operators and reads the report.
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import sax from 'sax'
import { root } from '../install.mjs'
import { waitForExit } from './cpu-time.mjs'
import { failIfUnexplained } from './summary.mjs'

/**
 * @param {{ python: string, processes: number, files: readonly import('./selection.mjs').TestFile[], seed: string, report: string, env: NodeJS.ProcessEnv }} run
 * @returns {Promise<import('./summary.mjs').Outcome>}
 */
export async function runPytest({ python, processes, files, seed, report, env }) {
  const options = ['-q', '-rfE', '--no-header', `--hypothesis-seed=${seed}`, `--junitxml=${report}`]
  if (processes > 1) options.push(`--numprocesses=${processes}`, '--dist=loadfile')
  const paths = files.map(({ path }) => path)
  const pytest = spawn(python, ['-m', 'pytest', ...options, ...paths], { cwd: root, stdio: 'inherit', env })
  const { status, cpuSeconds } = await waitForExit(pytest)
  const outcome = existsSync(report) ? readJunit(readFileSync(report, 'utf8')) : null
  return { ...failIfUnexplained('pytest', status, outcome), cpuSeconds }
}

/** A test that is skipped with the reason `needs NAME` counts as left out. */
export function readJunit(xml) {
  const outcome = { passed: 0, failures: [], skipped: [], leftOut: [], costs: {} }
  const parser = sax.parser(true)
  let name, file, hasPassed, message, text
  parser.ontext = (more) => (text += more)
  parser.onopentag = ({ name: tag, attributes }) => {
    if (tag === 'testcase')
      [name, hasPassed, file] = [[attributes.classname, attributes.name].map(String).join(' > '), true, null]
    if (tag === 'property' && attributes.name === 'file') file = attributes.value
    if (tag === 'property' && attributes.name === 'cpu_seconds')
      outcome.costs[file] = (outcome.costs[file] ?? 0) + Number(attributes.value)
    message = attributes.message ?? ''
    text = ''
  }
  parser.onclosetag = (tag) => {
    if (tag === 'testcase' && hasPassed) outcome.passed++
    if (!['failure', 'error', 'skipped'].includes(tag)) return
    hasPassed = false
    // The reason for skipping a whole file is only in the text.
    const [, needed] = /^needs (.+)/.exec(message) ?? /Skipped: needs ([\w ]+)/.exec(text) ?? []
    if (tag !== 'skipped') outcome.failures.push({ name, message: message.split('\n', 10).join('\n') })
    else if (needed === undefined) outcome.skipped.push(name)
    else outcome.leftOut.push(needed)
  }
  parser.write(xml).close()
  return outcome
}
