// Measures the CPU time of tests. Elapsed time says little about a test's cost, because several files run side by side.
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { cpus } from 'node:os'

const statFile = '/proc/self/stat'
const ticksPerSecond = 100

/** CPU seconds of the children that this process has waited for, and of theirs. Only Linux reports them: 0 elsewhere. */
function readChildSeconds() {
  if (!existsSync(statFile)) return 0
  // The program's name may contain spaces. After it, cutime and cstime are the 14th and 15th field; see proc_pid_stat(5).
  const fields = readFileSync(statFile, 'utf8').split(') ').at(-1).split(' ')
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond
}

/** CPU seconds of this process and of the children that it has waited for. */
export function readTreeSeconds() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6 + readChildSeconds()
}

/** CPU seconds of the whole machine, which include the shared servers and any process that outlived its parent. */
export function readMachineSeconds() {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0) / 1_000
}

/** @param {() => number} read @returns {() => number} what `read` has gained since the previous call */
export function startMeter(read) {
  let last = read()
  return () => {
    const before = last
    last = read()
    return last - before
  }
}

/** The CPU seconds of the children that have ended since the previous call. */
export const takeChildSeconds = startMeter(readChildSeconds)

/** A child's time is added when it ends, so children that run side by side each get their own. */
export async function waitForExit(child) {
  const [status] = await once(child, 'close')
  return { status, cpuSeconds: takeChildSeconds() }
}
