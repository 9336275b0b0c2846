/** The `async def` task of docs/guide/celery.md, with real aiohttp and a mock of its API. */
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ensureSideEnvironment } from '../../../scripts/side-environment.mjs'
import { getAll } from './awaits-rig.ts'
import { useProbes } from './probe-rig.ts'

const [customers, pages] = [40, 4]

/** It answers nothing until every customer has two requests open. It then refuses one page of each, and drops another. */
async function startCrm() {
  const crm = { url: '', mostOpen: 0, connections: 0, requests: 0 }
  const [open, seen] = [new Map<string, number>(), new Set<string>()]
  const held: (() => void)[] = []
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', crm.url)
    const [customer, page] = [String(pathname.split('/')[2]), Number(searchParams.get('page'))]
    const isFirst = !seen.has(`${customer} ${page}`)
    seen.add(`${customer} ${page}`)
    open.set(customer, (open.get(customer) ?? 0) + 1)
    crm.mostOpen = Math.max(crm.mostOpen, ...open.values())
    held.push(() => {
      open.set(customer, (open.get(customer) ?? 0) - 1)
      if (isFirst && page === 2) response.writeHead(429, { 'retry-after': '1' }).end()
      else if (isFirst && page === 3) response.destroy()
      else response.setHeader('content-type', 'application/json').end(JSON.stringify([customer, page]))
    })
    if (++crm.requests >= 2 * customers) for (const answer of held.splice(0)) answer()
  })
  server.on('connection', () => (crm.connections += 1))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  crm.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return crm
}

test("the guide's async task serves many customers at once, within their limits and on shared connections", async () => {
  const otherPython = ensureSideEnvironment('awaits', [join(import.meta.dirname, 'awaits-requirements.txt')])
  const { app, folder, start } = await useProbes('rabbitmq', { otherPython, hooks: 'none' })
  const guide = await readFile(new URL('../../../docs/guide/celery.md', import.meta.url), 'utf8')
  const [, code = ''] = /## Await many calls at once[^]*?```python\n([^]*?)```/.exec(guide) ?? []
  await writeFile(join(folder, 'contacts.py'), code)
  const crm = await startCrm()
  await start(['-A', 'awaits', '-I', 'contacts'], {
    PYTHONPATH: folder,
    CRM_URL: crm.url,
    NO_PROXY: '127.0.0.1',
  })

  const wanted = Array.from({ length: customers * pages }, (_, at) => [
    `c${Math.floor(at / pages)}`,
    at % pages,
  ])
  const calls = await Promise.all(wanted.map((args) => app.sendTask('contacts.fetch_contacts', args)))

  expect(await getAll(calls)).toEqual(wanted)
  expect(crm.mostOpen).toBe(2)
  expect(crm.requests).toBe(customers * (pages + 2))
  expect(crm.connections).toBeLessThan(crm.requests)
}, 600_000)
