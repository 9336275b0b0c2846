import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished, test } from 'vitest'
import { probePort } from '../support/own-service.ts'
import { root } from '../support/processes.ts'
import { until } from '../support/until.ts'

const program = `
import { openServers, rabbitmqctl, serverNames } from './scripts/services.mjs'
const { env } = await openServers(serverNames)
console.log(JSON.stringify({ env, status: JSON.parse(rabbitmqctl('status', '--formatter', 'json')) }))`

test('private servers live in a temporary folder, and go away when the test run is killed', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  // Under root, PostgreSQL runs as another user.
  await chmod(folder, 0o755)
  const run = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: root,
    env: { PATH: process.env['PATH'], TMPDIR: folder },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  onTestFinished(() => void run.kill('SIGKILL'))
  const [line] = await once(createInterface(run.stdout), 'line')
  const { env, status } = JSON.parse(line)
  const urls = [env.TEST_AMQP_URL, env.TEST_DATABASE_URL, env.TEST_REDIS_URL, env.TEST_MYSQL_URL]
  const ports = [...urls.map((url) => new URL(url).port), env.ERL_EPMD_PORT].map(Number)
  await Promise.all(ports.map(probePort))
  expect(status.data_directory).toContain(folder)
  expect(
    new Set(status.listeners.filter(({ protocol }) => protocol === 'amqp').map((each) => each.interface)),
  ).toEqual(new Set(['127.0.0.1']))
  const listData = async () => (await readdir(folder)).filter((name) => name.startsWith('celeriac-'))
  expect(await listData()).toHaveLength(4)

  run.kill('SIGKILL')
  await expect.poll(listData).toEqual([])
  for (const port of ports) await until(() => expect(probePort(port)).rejects.toThrow('ECONNREFUSED'))
})
