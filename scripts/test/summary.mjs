// The last lines of a test run, and whether it failed.
import { installCommand } from '../requirements.mjs'

/**
 * @typedef {{ passed: number, failures: { name: string, message: string }[], skipped: string[], leftOut: string[], costs?: Record<string, number>, cpuSeconds?: number }} Outcome
 *   `skipped` has the names of tests. `leftOut` has, for each test, the requirement that it lacked. `costs` has the
 *   CPU seconds of each file.
 */

/** @param {Outcome | null} outcome null if the program wrote no report @returns {Outcome} */
export function failIfUnexplained(name, status, outcome) {
  if (outcome !== null && (status === 0 || outcome.failures.length > 0)) return outcome
  const message = `ended with ${status}, and reported no failed test`
  return { passed: 0, skipped: [], leftOut: [], ...outcome, failures: [{ name, message }] }
}

/** @param {readonly string[]} missing @returns {string[]} lines */
export function adviseOn(missing) {
  const command = installCommand(missing)
  return command === null
    ? []
    : ['To include them, install what is missing. No service has to run.', `  ${command}`]
}

/**
 * @param {readonly (Outcome & { name: string, seconds: number })[]} steps
 * @param {{ isStrict: boolean, leftovers: readonly string[], total?: { seconds: number, cpuSeconds: number }, next?: string }} run
 *   `isStrict`: a test that is left out has failed.
 * @returns {{ text: string, hasPassed: boolean }}
 */
export function summarize(steps, { isStrict, leftovers, total, next }) {
  const leftOut = steps.flatMap((step) => step.leftOut)
  const missing = [...new Set(leftOut)].toSorted()
  const failures = steps.flatMap((step) => [
    ...step.failures.map(({ name, message }) => `${name} (${step.name})\n${message.replace(/^/gm, '  ')}`),
    ...step.skipped.map((name) => `${name} (${step.name}) was skipped`),
  ])
  if (leftovers.length > 0) failures.push(['tests left behind, now deleted:', ...leftovers].join('\n  '))
  const passed = steps.reduce((sum, step) => sum + step.passed, 0)
  const failed = failures.length + (isStrict ? leftOut.length : 0)
  const counts = missing.map((name) => `${name} (${leftOut.filter((each) => each === name).length})`)
  const lines = [
    // Failures are repeated here, because people read only the end of a log.
    ...failures.map((failure) => `FAILED ${failure}`),
    '',
    ...listCostliestFiles(steps),
    '  time   CPU s',
    ...steps.map((step) => formatRow(step, `${step.name}: ${step.passed} tests`)),
    ...(total ? [formatRow(total, 'in all, with the servers and other work on this machine')] : []),
    ...(leftOut.length === 0
      ? []
      : ['', `${isStrict ? 'FAILED' : 'Left out'}: the tests that need ${counts.join(', ')}.`]),
    ...adviseOn(missing),
    ...(next && failed === 0 ? ['', next] : []),
    `${passed} passed, ${failed} failed`,
  ]
  return { text: lines.join('\n'), hasPassed: failed === 0 && passed > 0 }
}

/** @returns {[file: string, cpuSeconds: number][]} the costliest first. A file that ran twice has the sum. */
function rankFiles(steps) {
  const sums = new Map()
  for (const [file, seconds] of steps.flatMap(({ costs = {} }) => Object.entries(costs)))
    sums.set(file, (sums.get(file) ?? 0) + seconds)
  return [...sums].toSorted(([, a], [, b]) => b - a)
}

function listCostliestFiles(steps) {
  const rows = rankFiles(steps)
    .slice(0, 10)
    .map(([file, seconds]) => `${formatCpu(seconds)}  ${file}`)
  return rows.length === 0 ? [] : ['   CPU s  costliest files', ...rows, '']
}

const formatRow = ({ seconds, cpuSeconds }, label) =>
  `${formatTime(seconds)}${formatCpu(cpuSeconds)}  ${label}`
const formatCpu = (seconds) => (seconds ? seconds.toFixed(0) : '-').padStart(8)

function formatTime(seconds) {
  const whole = Math.round(seconds)
  return `${String(Math.floor(whole / 60)).padStart(3)}:${String(whole % 60).padStart(2, '0')}`
}
