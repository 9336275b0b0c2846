import { Player } from './player.ts'
import { drawScenario, type Scenario, type Step } from './scenario.ts'
import type { Subject } from './subject.ts'

/** `MODEL_SEEDS=7` or `MODEL_SEEDS=100-199` replaces the seeds of every model test. */
export function seeds(usual: readonly number[]): readonly number[] {
  const [first, last = first] = process.env['MODEL_SEEDS']?.split('-').map(Number) ?? []
  return first === undefined ? usual : range(first, last)
}

export const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index)

async function play(subject: Subject, scenario: Scenario) {
  const player = new Player(scenario)
  const faults = await player.play(subject)
  return { scenario, faults, trace: player.trace, wasStarved: player.wasStarved }
}
type Outcome = Awaited<ReturnType<typeof play>>

const ruleOf = ({ faults }: Outcome): string | undefined => faults[0]?.split(':')[0]

/** Leaves out the steps and calls that the fault does not need, as far as ten seconds allow. */
async function shrink(subject: Subject, failed: Outcome): Promise<Outcome> {
  let smallest = failed
  const giveUpAt = performance.now() + 10_000
  const tryReplacing = async (index: number, ...others: Step[]): Promise<boolean> => {
    const { scenario } = smallest
    const outcome = await play(subject, { ...scenario, steps: scenario.steps.toSpliced(index, 1, ...others) })
    if (ruleOf(outcome) === ruleOf(failed)) smallest = outcome
    return smallest === outcome
  }
  for (let index = failed.scenario.steps.length - 1; index >= 0 && performance.now() < giveUpAt; index--) {
    const step = smallest.scenario.steps[index]
    if ((await tryReplacing(index)) || step.do !== 'call') continue
    let { calls } = step
    for (const call of step.calls) {
      const fewer = calls.filter((each) => each !== call)
      if (await tryReplacing(index, { ...step, calls: fewer })) calls = fewer
    }
  }
  return smallest
}

/** Throws the faults of this seed's scenario, with its tasks and a trace in milliseconds. */
export async function checkSeed(subject: Subject, seed: number): Promise<void> {
  const abilities = subject.abilities(seed)
  let outcome = await play(subject, drawScenario(seed, abilities))
  // Limits are not promised for a worker that stands still for much of its lease, so such a play proves nothing.
  for (let tries = 1; tries < 3 && outcome.faults.length > 0 && outcome.wasStarved; tries++)
    outcome = await play(subject, outcome.scenario)
  if (outcome.faults.length === 0) return
  // Only the test kit repeats a fault for certain.
  const { scenario, faults, trace } = abilities.hasWorkers ? outcome : await shrink(subject, outcome)
  const { broker, slots, maxWorkers, tasks } = scenario
  const lines = [
    ...faults,
    `Repeat it on ${subject.name} with MODEL_SEEDS=${seed}. ${broker}, up to ${maxWorkers} workers of ${slots} slots.`,
    ...tasks.map((task) => JSON.stringify(task)),
    'A run is named CALL@WORKER#NUMBER.',
    ...trace,
  ]
  throw new Error(lines.join('\n'))
}
