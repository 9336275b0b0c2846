/** Deploys a new task, a new field and a renamed step while worker processes of both releases run. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished } from 'vitest'
import { openServers } from '../revocation/deployments.ts'

const library = new URL('../../dist/index.js', import.meta.url).href

const tasksModule = (isNew: boolean, folder: string, options: object): string => `
import { appendFileSync } from 'node:fs'
import { Celeriac } from '${library}'
import { z } from '${import.meta.resolve('zod')}'
const note = (text) => appendFileSync(${JSON.stringify(path.join(folder, 'ledger'))}, text + '\\n')
export const app = new Celeriac(${JSON.stringify(options)})
const to = z.object({ name: z.string(), ${isNew ? 'title: z.string()' : ''} })
export const mail = app.task('mail', z.object({ id: z.int(), to }), ({ to }) => to)
${isNew ? "export const text = app.task('text', z.tuple([]), () => 'sent')" : ''}
const handle = async ({ id }, ctx) => (await import('./order-${isNew}.mjs')).order(id, ctx, note)
export const order = app.task('order', z.object({ id: z.int() }), handle, {
  durable: true, queue: ${JSON.stringify(`${Reflect.get(options, 'prefix') ?? ''}orders`)}, ${isNew ? "formerSteps: { charge: 'pay' }" : ''}
})
if (process.argv[2] === 'work') {
  await app.worker({ concurrency: 4 })
  process.once('disconnect', () => app.stop())
  process.send('ready')
}`

const orderModule = (isNew: boolean): string => `
export async function order(id, ctx, note) {
  await ctx.step('${isNew ? 'pay' : 'charge'}', () => note('paid ' + id))
  await ctx.waitFor('shipped')
  ${isNew ? "await ctx.step('thank', () => note('thanked ' + id))" : ''}
}`

export async function rollDeploy(kind: Parameters<typeof openServers>[0], count: number): Promise<void> {
  const options = { ...(await openServers(kind, ['orders'])), delayQueueType: 'classic' }
  const folder = mkdtempSync(path.join(tmpdir(), 'deploy-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(path.join(folder, 'ledger'), '')
  const readLedger = () => readFileSync(path.join(folder, 'ledger'), 'utf8').split('\n').filter(Boolean)
  async function build(isNew: boolean) {
    const file = path.join(folder, `tasks-${isNew}.mjs`)
    writeFileSync(file, tasksModule(isNew, folder, options))
    writeFileSync(path.join(folder, `order-${isNew}.mjs`), orderModule(isNew))
    const tasks = await import(pathToFileURL(file).href)
    onTestFinished(() => tasks.app.stop())
    const startWorker = async () => {
      const child = fork(file, ['work'], { execArgv: [], stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
      onTestFinished(() => void child.kill('SIGKILL'))
      let log = ''
      child.stderr.on('data', (text) => (log += text))
      await Promise.race([
        once(child, 'message'),
        once(child, 'exit').then(() => Promise.reject(new Error(log))),
      ])
      return { readLog: () => log, stop: () => (child.disconnect(), once(child, 'exit')) }
    }
    return { ...tasks, startWorker }
  }
  const [before, after] = [await build(false), await build(true)]
  const ids = Array.from({ length: count }, (_, id) => id)
  const old = await before.startWorker()
  const orders = await Promise.all(ids.map((id) => before.order.delay({ id })))
  await expect.poll(readLedger).toHaveLength(count)

  const to = { name: 'a', title: 'b' }
  const calls = await Promise.all(ids.flatMap((id) => [after.text.delay(), after.mail.delay({ id, to })]))
  await expect.poll(() => old.readLog().split('waits for a newer worker').length - 1).toBe(calls.length)
  await after.startWorker()
  orders.push(...(await Promise.all(ids.map((id) => after.order.delay({ id: count + id })))))
  await expect.poll(readLedger).toHaveLength(2 * count)
  await old.stop()
  await after.app.emit('shipped')

  const wait = (result) => result.get({ timeout: 240 })
  expect(await Promise.all(calls.map(wait))).toEqual(ids.flatMap(() => ['sent', to]))
  await Promise.all(orders.map(wait))
  const effects = orders.flatMap((_, id) => [`paid ${id}`, `thanked ${id}`])
  expect(readLedger().toSorted()).toEqual(effects.toSorted())
}
