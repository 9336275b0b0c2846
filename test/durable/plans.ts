import type { Draws } from '../chaos/draws.ts'
import { eventName, mix, operationKinds, runWorkflow } from './workflow.mjs'

export interface Operation {
  readonly kind: string
  readonly name: string
  /** Is mixed into the value. It is also the payload of the operation's event. */
  readonly salt: number
  readonly seconds: number
  readonly task: string
}
export type Plan = readonly Operation[]

export function drawPlan(draws: Draws, childTasks: readonly string[]): Plan {
  const kinds = [...operationKinds, 'step', 'step', 'step', 'step', 'racingEvent', 'changed']
  return Array.from({ length: draws.integer(3, 9) }, (_, index) => {
    const kind = draws.oneOf(kinds)
    const [salt, seconds] = [draws.integer(1, 999), draws.integer(1, 15) / 10]
    return { kind, name: `${kind}${index}`, salt, seconds, task: draws.oneOf(childTasks) }
  })
}

/** Runs the workflow once from top to bottom, without Celeriac. A race may go either way, so `choose` supplies its branch. */
export function runUninterrupted(flow: number, plan: Plan, choose: (name: string) => unknown) {
  const step = async (_name: string, compute: () => unknown) => compute()
  const waitFor = async (event: string) =>
    plan.find(({ kind, name }) => eventName(flow, name) === event && kind !== 'noEvent')?.salt ?? null
  return runWorkflow(plan, {
    ctx: { step, call: step, waitFor, sleep: async () => {}, request: { retries: 1 } },
    flow,
    version: 1,
    step,
    choose,
    log: () => {},
    requireRepair: () => {},
    group: (members) => () => members.map((member) => member()),
    child: (_task, _name, value, salt) => () => (salt < 0 ? Promise.reject(new Error()) : mix(value, salt)),
  })
}
