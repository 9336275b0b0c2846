// Runs projects of vitest and reads its report.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { root } from '../install.mjs'

/**
 * @param {{ files: readonly import('./selection.mjs').Selected[], report: string, env: NodeJS.ProcessEnv, node?: string }} run
 *   `node`: the program that runs the tests, default this one
 */
export async function runVitest({ files, report, env, node = process.execPath }) {
  const titles = Object.fromEntries(
    files.filter(({ only, except }) => only ?? except).map((file) => [join(root, file.path), file]),
  )
  const vitest = spawn(
    node,
    [
      join(root, 'node_modules', 'vitest', 'vitest.mjs'),
      'run',
      '--reporter=default',
      `--reporter=${join(import.meta.dirname, 'json-reporter.mjs')}`,
      ...new Set(files.map(({ part }) => `--project=${part}`)),
      ...files.map(({ path }) => path),
    ],
    {
      cwd: root,
      stdio: 'inherit',
      env: { ...env, CELERIAC_TEST_REPORT: report, TEST_TITLES: JSON.stringify(titles) },
    },
  )
  const [status] = await once(vitest, 'close')
  if (!existsSync(report))
    return { passed: 0, failed: 1, skipped: 0, failures: [{ name: 'vitest', message: 'left no report' }] }
  return readReport(JSON.parse(readFileSync(report, 'utf8')), status)
}

function readReport({ numPassedTests, numFailedTests, numPendingTests, numTodoTests, testResults }, status) {
  // A file that does not load has no failed test of its own, and an unhandled error has no file.
  const brokenFiles = testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.every((test) => test.status !== 'failed'),
  )
  const failures = [
    ...testResults.flatMap((file) =>
      file.assertionResults
        .filter((test) => test.status !== 'passed')
        .map((test) => ({
          name: `${relative(root, file.name)} > ${test.fullName}`,
          message: messageOf(test),
        })),
    ),
    ...brokenFiles.map((file) => ({ name: relative(root, file.name), message: firstLines(file.message) })),
  ]
  const counted = numFailedTests + brokenFiles.length
  const isUnexplained = counted === 0 && status !== 0
  if (isUnexplained)
    failures.push({
      name: 'vitest',
      message: `ended with ${status}, though no test failed: see its unhandled errors`,
    })
  return {
    passed: numPassedTests,
    failed: isUnexplained ? 1 : counted,
    skipped: numPendingTests + numTodoTests,
    failures,
  }
}

/** The report has no message of a test that took too long, but a trace with this word. */
function messageOf({ status, failureMessages }) {
  const text = failureMessages.join('\n')
  return text.includes('STACK_TRACE_ERROR') ? 'took too long' : firstLines(text || status)
}

const firstLines = (text) => text.split('\n').slice(0, 30).join('\n')
