import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Celeriac } from '@celeriac/tasks'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

let platform: Platform
beforeAll(async () => {
  platform = await Platform.create('distributed')
  platform.env['CELERIAC_ALGORITHMS_DIR'] = join(root, 'test', 'chaos', 'algorithms')
  await platform.start({ workers: 0 })
})
afterAll(() => platform?.destroy())

function mailingApp() {
  const prefix = platform.topology.prefix
  const app = new Celeriac({ broker: platform.env['CELERIAC_AMQP_URL'], prefix, backend: 'rpc://' })
  onTestFinished(() => app.stop())
  const ran = []
  const declare = (name) =>
    app.task(name, z.tuple([z.string()]), ([to]) => void ran.push(`${name} ${to}`), {
      tags: ([to]) => [to],
    })
  return { app, ran, mail: declare('mail'), text: declare('text') }
}

test('filters revoke the calls that the history did not sample, and spare other and later calls', async () => {
  const { app, ran, mail, text } = mailingApp()
  const many = (task, to) => app.applyMany(Array.from({ length: 400 }, () => task.si(to)))
  await many(mail, 'ann')
  await many(text, 'bob')
  await text.delay('eve')
  await expect.poll(async () => (await platform.cli('task', 'list')).stdout).toContain('text')

  const search = await platform.cli('task', 'revoke', '--search', 'bob', '--yes')
  expect(search.stderr).toContain('the history has not recorded')
  expect(search.code).not.toBe(0)
  for (const filter of [
    ['--name', 'mail'],
    ['--tag', 'bob'],
  ])
    expect(await platform.cli('task', 'revoke', ...filter, '--yes')).toMatchObject({ code: 0 })
  const later = await mail.delay('later')
  await app.worker({ concurrency: 1 })

  await later.get({ timeout: 60 })
  expect(ran).toEqual(['text eve', 'mail later'])
})

test('no operator of a cancelled run starts on a worker that comes up later, even without a scheduler', async () => {
  const { api } = platform
  const ledgerOf = (name) => join(platform.scratchDir, name)
  const submit = async (name) => {
    const note = { algo_name: 'algo_local_ledger', params: { ledger: ledgerOf(name), seconds: 0 } }
    const dag = { operator_list: ['note'], operator_details: { note } }
    const { id } = await api.submit(JSON.stringify({ dag }))
    await expect.poll(async () => (await api.run(id)).operators[0].state).toBe('queued')
    return id
  }
  const ids = await Promise.all(Array.from({ length: 20 }, () => submit('cancelled')))
  await submit('kept')
  for (const id of ids) await api.json('POST', `/api/v1/runs/${id}/cancel`)
  for (const id of ids) await api.waitFor(id, ['cancelled'])
  await platform.schedulers[0].process.stop()

  await platform.startWorker(1)

  await expect.poll(() => existsSync(ledgerOf('kept')), { timeout: 60_000 }).toBe(true)
  expect(existsSync(ledgerOf('cancelled'))).toBe(false)
})
