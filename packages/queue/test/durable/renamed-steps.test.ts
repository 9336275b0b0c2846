import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import '../../src/durable/handler-steps.ts'
import { SourceFiles } from '../../src/durable/source-files.ts'
import { limitedApp } from '../limits/limited-app.ts'

function writeFiles(files: Record<string, string>): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'release-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true })
    writeFileSync(path.join(folder, name), text)
  }
  return folder
}

/** All releases have the same handler. `body` is that of a function in another file, which it loads on demand. */
async function fleet() {
  const rig = await limitedApp()
  const [ran, keys, world] = [[] as string[], [] as string[], { items: [1, 2], isDown: false }]
  const effect = (name: string) => (step) => {
    keys.push(step.key)
    if (world.isDown) throw new Error('down')
    ran.push(name)
    return { id: 7 }
  }
  let worker
  const deploy = async (body: string, options = {}) => {
    await worker?.stop()
    const folder = writeFiles({
      'flow.cjs': `module.exports = async (ctx, effect, world) => { ${body} }`,
      'tasks.cjs': `module.exports = ({ app, schema, given, options }) =>
        app.task('flow', schema, (_, ctx) => require('./flow.cjs')(ctx, ...given), { durable: true, ...options })`,
    })
    const app = await rig.createApp({ limitStore: rig.limitStore })
    const declare = createRequire(import.meta.url)(path.join(folder, 'tasks.cjs'))
    // This file has the names of all steps, so it must not be on the stack that declares the task.
    await Promise.resolve({ app, schema: z.tuple([]), given: [effect, world], options }).then(declare)
    ;({ worker } = await rig.startWorker(4, app))
  }
  const pass = (seconds: number) => rig.pass(seconds * 1_000, seconds > 60 ? 10_000 : 250)
  const call = async () => {
    const result = await rig.app.sendTask('flow')
    await pass(2)
    return result
  }
  const retry = async () => {
    const result = await (await rig.app.failures().next()).value.retry()
    await pass(8)
    return result
  }
  return { ran, keys, world, deploy, pass, call, retry }
}

const [pause, ship] = ["await ctx.sleep('pause', 5);", "await ctx.step('ship', effect('shipped'));"]
const charge = "await ctx.step('charge', effect('paid'));"
const pay = "await ctx.step('pay', effect('paid'));"
const io = 'await new Promise(setImmediate).then(() => new Promise(setImmediate));'
const loop = (prefix: string) =>
  `for (const id of world.items) await ctx.step(\`${prefix}:\${id}\`, effect('mailed'));`
const helper = 'const run = (ctx, name, work) => ctx.step(name, work);'

describe('a call whose recorded step is gone stops before any work, and goes on once that is declared', () => {
  it.each([
    ['renamed', charge, pay, { charge: 'pay' }],
    [
      'renamed, with its name left elsewhere',
      charge,
      `${pay} if (!ctx) ctx.step('charge', () => 1);`,
      { charge: 'pay' },
    ],
    [
      'renamed, with its value in use',
      charge,
      `const { id } = ${pay} world.text = 'charge' + id;`,
      { charge: 'pay' },
    ],
    [
      'renamed in the call of a helper function, with its value in use and its name left as a label',
      `${helper} await run(ctx, 'charge', effect('paid'));`,
      `${helper} const { id } = await run(ctx, 'pay', effect('paid'), 'charge'); world.text = String(id);`,
      { charge: 'pay' },
    ],
    ['renamed, after I/O outside steps', io + charge, io + pay, { charge: 'pay' }],
    ['renamed in a loop', loop('mail'), loop('send'), { 'mail:*': 'send:*' }],
    ['removed', charge, '', { charge: null }],
  ])('%s', async (_how, before, after, formerSteps) => {
    const { ran, deploy, pass, call, retry } = await fleet()
    await deploy(before + pause + ship)
    const result = await call()
    const done = [...ran]
    await deploy(after + pause + ship)
    await pass(700)
    expect([await result.status(), ran]).toEqual(['FAILURE', done])
    await expect(result.get()).rejects.toThrow('formerSteps')

    await deploy(after + pause + ship, { formerSteps })

    expect([await (await retry()).status(), ran]).toEqual(['SUCCESS', [...done, 'shipped']])
  })
})

describe('a call goes on', () => {
  it.each([
    ['at once if the rename is declared', charge, pay, 8, { formerSteps: { charge: 'pay' } }],
    [
      'after a bundler has renamed things',
      `const a = ${charge}`,
      'let b=await ctx.step("charge",effect("paid"));',
      8,
    ],
    ['with a step before its recorded ones', charge, `await ctx.step('check', () => 1); ${charge}`, 8],
    [
      'if it computes with that step',
      charge,
      `if ((await ctx.step('check', () => 1)) > 5) return; ${charge}`,
      8,
    ],
    ['if that step could end it', charge, `if (await ctx.step('check', () => false)) return; ${charge}`, 8],
    [
      'if a step that could end it is named through a helper function',
      `${helper} await run(ctx, 'charge', effect('paid'));`,
      `${helper} if (await run(ctx, 'check', () => false)) return; await run(ctx, 'charge', effect('paid'));`,
      8,
    ],
    [
      'if it reads a new step that is named through another helper function',
      `${helper} await run(ctx, 'charge', effect('paid'));`,
      `${helper} const ask = run; if ((await ask(ctx, 'check', () => ({}))).isDone) return;
       await run(ctx, 'charge', effect('paid'));`,
      8,
    ],
    [
      'if the names of its steps are in a list',
      `for (const name of ['charge']) await ctx.step(name, effect('paid'));`,
      `const [check, name] = Object.freeze(['check', 'charge']);
       if (await ctx.step(check, () => false)) return; await ctx.step(name, effect('paid'));`,
      8,
    ],
    ['if a condition skips its step', charge, `if (world.isDown) ${charge}`, 700],
  ])('%s', async (_when, before, after, seconds, options) => {
    const { ran, deploy, pass, call } = await fleet()
    await deploy(before + pause + ship)
    const result = await call()
    await deploy(after + pause + ship, options)
    await pass(seconds)
    expect([await result.status(), ran]).toEqual(['SUCCESS', ['paid', 'shipped']])
  })

  it('if its loop has other items after a deploy', async () => {
    const { ran, world, deploy, pass, call } = await fleet()
    await deploy(io + loop('mail') + pause)
    const result = await call()
    world.items = [2, 3]
    await deploy(`${io + loop('mail') + pause} /* edited */`)
    await pass(1_400)
    expect([await result.status(), ran.length]).toEqual(['SUCCESS', 3])
  })

  it.each([
    ['an added step', `await ctx.step('hold', () => 1); ${charge}`, {}],
    ['a declared rename', pay, { formerSteps: { charge: 'pay' } }],
  ])('after the rollback of %s', async (_what, newer, options) => {
    const { ran, deploy, pass, call } = await fleet()
    await deploy(charge + pause + ship)
    await deploy(newer + pause + ship, options)
    const result = await call()
    await deploy(charge + pause + ship)
    await pass(700)
    expect([await result.status(), ran]).toEqual(['SUCCESS', ['paid', 'shipped']])
  })
})

it.each(["run(ctx, 'pay', effect('paid'), 'charge')", "run(ctx, 'pay', effect('paid')); String('charge')"])(
  'stops if its last step is renamed in the call of a helper function, and the old name is left as a label: %s',
  async (renamed) => {
    const { ran, deploy, pass, call, retry } = await fleet()
    await deploy(`${helper} await run(ctx, 'charge', effect('paid')); throw new Error('bug')`)
    await call()
    await deploy(`${helper} await ${renamed}`)
    const result = await retry()
    await pass(700)
    expect([await result.status(), ran]).toEqual(['FAILURE', ['paid']])
    await expect(result.get()).rejects.toThrow('formerSteps')
  },
)

it('stops after the rollback of a rename that was not declared', async () => {
  const { ran, deploy, pass, call } = await fleet()
  await deploy(charge + pause)
  await deploy(pay + pause)
  const result = await call()
  await deploy(charge + pause)
  await pass(700)
  expect([await result.status(), ran]).toEqual(['FAILURE', ['paid']])
})

it('keeps the idempotency key of a renamed step', async () => {
  const { keys, world, deploy, call, retry } = await fleet()
  world.isDown = true
  await deploy(charge)
  await call()
  world.isDown = false
  await deploy(pay, { formerSteps: { charge: 'pay' } })
  expect([await (await retry()).status(), keys]).toEqual(['SUCCESS', [keys[0], keys[0]]])
})

it('leaves a call to the release whose helper function has a later step', async () => {
  const { ran, deploy, pass, call } = await fleet()
  await deploy(pause)
  await deploy(pause + ship)
  const result = await call()
  await deploy(pause)
  await pass(10)
  expect(await result.status()).toBe('PENDING')
  await deploy(pause + ship)
  await pass(5)
  expect([await result.status(), ran]).toEqual(['SUCCESS', ['shipped']])
})

it('finds the files that a task can load, in its own package and in its workspace', () => {
  const folder = writeFiles({
    'app/tasks.ts':
      "import { a } from './a.js'; import 'shared'; import 'installed'; import(`./jobs/${name}.js`)",
    'app/a.ts': "export * from './lib'",
    'app/lib/index.ts': 'in the index',
    'app/jobs/mail.js': 'in a job',
    'app/unused.ts': 'unused',
    'shared/package.json': '{ "exports": { "import": "./main.js" } }',
    'shared/main.js': 'in the workspace',
    'node_modules/installed/package.json': '{ "version": "1.0.0" }',
    'node_modules/installed/index.js': 'in a package',
  })
  symlinkSync(path.join(folder, 'shared'), path.join(folder, 'node_modules/shared'))
  const collect = () => new SourceFiles().collect([path.join(folder, 'app/tasks.ts')])
  const before = collect()
  const texts = before.map(({ text }) => text).filter((text) => /^(?:in |unused)/.test(text))
  expect(texts.toSorted()).toEqual(['in a job', 'in the index', 'in the workspace'])
  writeFileSync(path.join(folder, 'node_modules/installed/package.json'), '{ "version": "1.0.1" }')
  expect(collect()).not.toEqual(before)
})
