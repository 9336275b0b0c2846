// Interprets a generated workflow. Workers run it with the real context, and the test with one that is never interrupted.

export const mix = (value, salt) => (value * 31 + salt) % 1_000_003
export const eventName = (flow, name) => `${flow}:${name}`

/** Each operation turns the value so far into the next one, so a wrong answer anywhere changes the result. */
const operations = {
  step: ({ step }, { name, salt }, value) => step(name, () => mix(value, salt)),

  async parallel({ step, version }, { name }, value) {
    // The new code starts the two steps in the other order.
    const sides = version === 1 ? [1, 2] : [2, 1]
    const values = await Promise.all(sides.map((side) => step(`${name}.${side}`, () => mix(value, side))))
    return mix(values[sides.indexOf(1)], values[sides.indexOf(2)])
  },

  async fastest({ step, choose }, { name }, value) {
    const steps = [1, 2].map((side) => step(`${name}.${side}`, () => side))
    const winner = choose(name, await Promise.race(steps))
    await Promise.all(steps)
    return mix(value, winner)
  },

  async changed({ step, version }, { name }, value) {
    await step(version === 1 ? `${name}.removed` : `${name}.added`, () => 0)
    return value
  },

  caught: ({ step }, { name, salt }, value) =>
    step(name, () => {
      throw new Error(String(salt))
    }).catch((error) => mix(value, Number.parseInt(error.message))),

  async sleep({ ctx }, { name, seconds }, value) {
    // A suspension that threw would change the value.
    try {
      await ctx.sleep(name, seconds)
      return value
    } catch {
      return -1
    }
  },

  earlyEvent: (run, operation, value) => waitForEvent(run, operation, value, 3_600),
  lateEvent: (run, operation, value) => waitForEvent(run, operation, value, 3_600),
  noEvent: (run, operation, value) => waitForEvent(run, operation, value, operation.seconds),
  racingEvent: (run, operation, value) => waitForEvent(run, operation, value, operation.seconds),

  child: ({ ctx, child }, { name, salt, task }, value) => ctx.call(name, child(task, name, value, salt)),

  async children({ ctx, child, group }, { name, task }, value) {
    const members = [1, 2, 3].map((salt) => child(task, `${name}.${salt}`, value, salt))
    return (await ctx.call(name, group(members))).reduce(mix, 0)
  },

  failingChild: ({ ctx, child }, { name, salt, task }, value) =>
    ctx.call(name, child(task, name, value, -1)).catch(() => mix(value, salt)),

  async retry({ ctx, step }, { name }, value) {
    // A retry runs the final failed steps again, so a caught failure must not be the last step.
    await step(name, () => 0)
    return ctx.request.retries === 0 ? ctx.retry({ countdown: 0 }) : value
  },

  broken: ({ ctx, requireRepair }, { name, salt }, value) =>
    ctx.step(name, () => {
      requireRepair()
      return mix(value, salt)
    }),
}

export const operationKinds = Object.keys(operations)

async function waitForEvent({ ctx, flow, step, choose, log }, { kind, name }, value, timeout) {
  log('waiting', { name })
  const answer = await ctx.waitFor(eventName(flow, name), { timeout })
  const payload = kind === 'racingEvent' ? choose(name, answer) : answer
  return step(payload === null ? `${name}.timeout` : `${name}.event`, () => mix(value, payload ?? 0))
}

export async function runWorkflow(plan, run) {
  const values = [run.flow]
  for (const operation of plan) values.push(await operations[operation.kind](run, operation, values.at(-1)))
  return values
}
