import { play } from './fleet.ts'
import { findFaults } from './rules.ts'
import { drawScenario } from './scenario.ts'

/** Throws the faults of this seed's scenario, with its tasks and a trace in milliseconds. */
export async function checkSeed(seed: number): Promise<void> {
  const scenario = drawScenario(seed)
  const played = await play(scenario)
  const faults = findFaults(played)
  if (faults.length === 0) return
  const trace = played.events.map(({ at, is, ...details }) => `${at} ${is} ${JSON.stringify(details)}`)
  const tasks = scenario.tasks.map((task) => JSON.stringify(task))
  throw new Error([...faults, `Repeat it with MODEL_SEEDS=${seed}.`, ...tasks, ...trace].join('\n'))
}
