import { existsSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { runCommand } from '../../support/processes.ts'

const copy = (read: object, writer: string, write: object): string =>
  JSON.stringify({
    cache: true,
    dag: {
      operator_rels: { read: ['write'] },
      operator_details: {
        read: { algo_name: 'read_file', params: read },
        write: { algo_name: writer, params: write },
      },
    },
  })

test('a written data set is like an upload, and outlives its run and a restore', async () => {
  const server = createServer((_, answer) => answer.end('n,city\n3,Bonn\n'))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  const [inbox, exported] = [join(platform.scratchDir, 'inbox'), join(platform.scratchDir, 'out', 'rows.csv')]
  await mkdir(inbox)
  await writeFile(join(inbox, 'a.csv'), 'n,city,at,paid,price\n1,Ulm,2024-01-31 10:00,true,\n')
  await writeFile(join(inbox, 'b.csv'), 'city,n,at,paid,price\n,2,2024-02-01,false,0.5\n')
  Object.assign(platform.env, {
    CELERIAC_READ_ROOTS: inbox,
    CELERIAC_WRITE_ROOTS: platform.scratchDir,
    CELERIAC_CONNECTION_API: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  })
  await platform.start({ concurrency: 1 })
  const call = (method, path, body?, type?) => platform.api.json(method, `/api/v1/${path}`, body, type)
  const run = async (document) => {
    const finished = await platform.api.waitFor((await platform.api.submit(document)).id, finalStates)
    expect(finished.state, JSON.stringify(finished.operators)).toBe('succeeded')
    return finished.id
  }

  await run(copy({ connection: 'api', path: 'rows.csv' }, 'write_dataset', { id: 7, name: 'orders' }))
  expect((await call('GET', 'datasets/7/preview')).rows).toEqual([['3', 'Bonn']])
  const writer = await run(copy({ path: `${inbox}/*.csv` }, 'write_dataset', { id: 7 }))
  const written = await call('GET', 'datasets/7')
  const content = await readFile(fileURLToPath(written.uri))
  const uploaded = await call('POST', 'datasets?id=8&name=orders', content, 'application/octet-stream')
  expect(written).toEqual({
    ...uploaded,
    id: 7,
    created_at: written.created_at,
    written_by: expect.any(String),
    files: [
      expect.objectContaining({ rows: 2, bytes: content.length }),
      expect.objectContaining({ rows: 1 }),
    ],
  })
  await call('DELETE', 'datasets/8')
  expect((await inProcessCli(platform, 'datasets', 'list')).stdout).toMatch(/7 +orders +parquet +2 +5/)

  await platform.withDatabase((client) =>
    client.query(
      `update runs set created_at = now() - interval '1 year', finished_at = now() - interval '1 year'`,
    ),
  )
  await inProcessCli(platform, 'retention')
  expect(existsSync(join(platform.dataDir, 'artifacts', 'runs', writer))).toBe(false)

  const administer = async (command) => {
    const { code, stderr } = await runCommand([command, join(platform.scratchDir, 'copy')], platform.env)
    expect(code, stderr).toBe(0)
  }
  await administer('backup')
  for (const each of [...platform.workers, platform.schedulers[0].process]) await each.stop()
  await rm(platform.dataDir, { recursive: true })
  await platform.withDatabase((client) => client.query('drop schema celeriac cascade'))
  await administer('restore')
  await platform.start({ concurrency: 1 })

  await run(copy({ dataset: 7, columns: ['n', 'city'] }, 'write_file', { path: exported }))
  expect(await readFile(exported, 'utf8')).toBe('"n","city"\n1,"Ulm"\n2,\n')
})
