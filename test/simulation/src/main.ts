/** The program behind `npm run simulate` spreads seeds over processes and reports what they find. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { hasFlows } from './flows/draw-flows.ts'
import { simulateSeed, type SeedOptions, type SeedResult } from './simulate-seed.ts'

/** What command.mjs asks for. */
interface Request {
  readonly from: number
  readonly seeds: number
  readonly jobs: number
  readonly replay: number | null
  readonly isFlowsOnly: boolean
  readonly isTraced: boolean
  readonly keepsGoing: boolean
  readonly bugs: readonly { readonly name: string; readonly what: string; readonly from: number }[]
}

interface Trial {
  readonly seed: number
  readonly bug?: string
}

const seconds = (ms: number): string => (ms / 1_000).toFixed(3)
const print = (line: string): void => void process.stdout.write(`${line}\n`)

function runTrial({ seed, bug }: Trial, options?: SeedOptions): Promise<SeedResult> {
  Object.assign(globalThis, { plantedBug: bug })
  return simulateSeed(seed, options)
}

async function replay(seed: number, { isTraced, bugs }: Request): Promise<void> {
  const story = (at: number, what: string): void => print(`${seconds(at).padStart(9)}  ${what}`)
  const options = isTraced ? { story } : {}
  for (const { name } of bugs) print(summaryOf(await runTrial({ seed, bug: name }, options)))
  if (bugs.length > 0) return
  const result = await runTrial({ seed }, options)
  print(summaryOf(result))
  process.exitCode = result.violation === null ? 0 : 1
}

function summaryOf({ seed, violation, steps, virtualMs, digest, faults, executions }: SeedResult): string {
  const facts = `${steps} steps, ${seconds(virtualMs)} virtual seconds, ${faults} faults, ${executions} executions, digest ${digest}`
  if (violation === null) return `seed ${seed}: nothing found (${facts})`
  return [
    `seed ${seed}: ${violation.invariant} violated at ${seconds(violation.at)} s: ${violation.what}`,
    `  ${facts}`,
    `  replay: npm run simulate -- --seed ${seed} --trace`,
  ].join('\n')
}

/** Runs `job` so many times side by side, each with a process of its own that stays warm from trial to trial. */
async function inProcesses(
  count: number,
  job: (run: (trial: Trial) => Promise<SeedResult>) => Promise<void>,
): Promise<void> {
  const inProcess = async (): Promise<void> => {
    const child = fork(process.argv[1] ?? '', [])
    child.on('exit', (code, signal) => {
      if (code !== 0) throw new Error(`a process ended with ${code ?? signal}`)
    })
    await job(async (trial) => {
      child.send(trial)
      return (await once(child, 'message'))[0] as SeedResult
    })
    child.disconnect()
  }
  await Promise.all(Array.from({ length: count }, inProcess))
}

function listSeeds(from: number, { seeds: count, isFlowsOnly }: Request): number[] {
  const seeds: number[] = []
  for (let seed = from; seeds.length < count; seed++) if (!isFlowsOnly || hasFlows(seed)) seeds.push(seed)
  return seeds
}

async function runSeeds(request: Request): Promise<void> {
  const { from, seeds, jobs, keepsGoing } = request
  const totals = { seeds: 0, violations: 0, steps: 0, virtualMs: 0, faults: 0, executions: 0, digest: 0 }
  const startedAt = Date.now()
  const elapsed = (): string => `${((Date.now() - startedAt) / 1_000).toFixed(1)} s`
  const progress = setInterval(
    () => print(`${totals.seeds} of ${seeds} seeds, ${elapsed()}, ${totals.violations} violations`),
    5_000,
  ).unref()
  const waiting = listSeeds(from, request).values()
  await inProcesses(jobs, async (run) => {
    for (const seed of waiting) {
      if (!keepsGoing && totals.violations > 0) break
      const result = await run({ seed })
      totals.seeds++
      totals.digest ^= result.digest
      for (const sum of ['steps', 'virtualMs', 'faults', 'executions'] as const) totals[sum] += result[sum]
      if (result.violation === null) continue
      totals.violations++
      print(summaryOf(result))
    }
  })
  clearInterval(progress)
  process.exitCode = totals.violations > 0 ? 1 : 0
  print(
    `${totals.seeds} seeds in ${elapsed()}: ${totals.violations} violations; ${totals.steps} steps, ` +
      `${(totals.virtualMs / 3_600_000).toFixed(1)} virtual hours, ${totals.faults} faults, ` +
      `${totals.executions} executions, digest ${totals.digest}`,
  )
}

async function findBugs(request: Request): Promise<void> {
  const { bugs, seeds, jobs } = request
  const waiting = bugs.values()
  let found = 0
  await inProcesses(Math.min(jobs, bugs.length), async (run) => {
    for (const { name, what, from } of waiting) {
      let verdict = `NOT FOUND in ${seeds} seeds`
      for (const [index, seed] of listSeeds(from, request).entries()) {
        const { violation } = await run({ seed, bug: name })
        // A seed that fails without the bug as well says nothing about the bug.
        if (violation === null || (await run({ seed })).violation !== null) continue
        verdict = `found after ${index + 1} seeds by seed ${seed}: ${violation.invariant}`
        found++
        break
      }
      print(`${name.padEnd(26)} ${verdict}\n${' '.repeat(27)}${what}`)
    }
  })
  print(`${found} of ${bugs.length} mutations found`)
  process.exitCode = found < bugs.length ? 1 : 0
}

// Each heartbeat reports the load of its machine. Reading the real one costs a system call and means nothing here.
os.loadavg = () => [0.5, 0.25, 0]
syncBuiltinESMExports()

const request = JSON.parse(process.argv[2] ?? 'null') as Request | null
if (request === null)
  process.on('message', (trial) => void runTrial(trial as Trial).then((result) => process.send?.(result)))
else if (request.replay !== null) await replay(request.replay, request)
else if (request.bugs.length > 0) await findBugs(request)
else await runSeeds(request)
