import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { cliPath } from '../../support/processes.ts'
import { python } from '../stock-celery.ts'
import { patiently, useProbes } from './probe-rig.ts'

test("Celery's command line works with only the program changed, also for two workers of one host", async () => {
  const { app, names, folder, run } = await useProbes('redis')
  const pidFile = join(folder, 'one.pid')
  const launch = (name: string, ...flags: string[]) =>
    run(
      process.execPath,
      [
        cliPath,
        '-A',
        'shop',
        '--workdir',
        folder,
        'worker',
        '-c',
        '1',
        '-I',
        'swap',
        '-n',
        `${name}@%h`,
        ...flags,
      ],
      { PYTHONPATH: import.meta.dirname },
    )
  expect(await run(python, ['swap.py']).closed).toBe(0)
  const result = app.result('reported')

  const check = launch('one', '--dry-run', '--purge', '--pidfile', '%n.pid')
  expect(await check.closed).toBe(0)
  expect(check.output).toMatch(/worker one@\S+ can run \d+ tasks from .*celery.*; nothing was consumed/)
  expect(await app.queue('celery').counts()).toMatchObject({ waiting: 1 })
  expect([pidFile, join(folder, 'cleaned')].filter((path) => existsSync(path))).toEqual([])

  writeFileSync(pidFile, '')
  const workers = ['one', 'two'].map((name) =>
    launch(
      name,
      '--pidfile',
      '%n.pid',
      '--umask',
      '027',
      '--time-limit',
      '90.5',
      '--max-tasks-per-child',
      '7',
    ),
  )
  for (const each of workers)
    await vi.waitFor(() => expect(each.output).toContain('is ready, metrics'), patiently)
  await expect(result.get({ timeout: 120 })).rejects.toThrow(
    `0o27 ${folder} UUID('00000000-0000-0000-0000-000000000001') datetime.date(2027, 1, 2)`,
  )
  expect(existsSync(join(folder, 'cleaned'))).toBe(true)
  const onBroker = new Celeriac({ broker: names.broker })
  onTestFinished(() => onBroker.stop())
  const findFailure = async () => (await onBroker.failures({ tag: 'tenant:acme' }).next()).value
  await expect.poll(findFailure, patiently).toMatchObject({ id: result.id })

  const [stats] = (await app.control.request('stats', {}, { limit: 1, timeout: 120 })).values()
  expect(stats).toMatchObject({ pool: { 'max-tasks-per-child': 7, timeouts: [0, 90.5] } })

  const twin = launch('one', '--pidfile', '%n.pid')
  expect(await twin.closed).toBe(78)
  expect(twin.output).toContain(`the process ${workers[0].child.pid} holds ${pidFile}`)
  process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGTERM')
  expect(await workers[0].closed).toBe(0)
  expect(existsSync(pidFile)).toBe(false)
}, 300_000)
