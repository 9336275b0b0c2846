import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { runCheck } from './returned-models.ts'
import { promoteSlowModel } from './slow-model.ts'

let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await platform.start()
})
afterAll(() => platform?.destroy())

test('the text classifier gives its own answers to requests and in batch scoring', async () => {
  await runCheck(platform, 'text')
  const [tickets, out] = ['tickets.csv', 'scores.csv'].map((name) => join(platform.scratchDir, name))
  await platform.api.json(
    'POST',
    '/api/v1/datasets?id=1&name=tickets',
    await readFile(tickets, 'utf8'),
    'text/csv',
  )
  const command = 'batch-predict ticket-router --dataset 1 --keep own --format csv -o'.split(' ')
  const { code, stdout, stderr } = await inProcessCli(platform, ...command, out)
  expect(code, stdout + stderr).toBe(0)
  const [, ...rows] = (await readFile(out, 'utf8'))
    .trim()
    .split('\n')
    .map((line) => line.split(','))
  expect(rows).toHaveLength(50)
  expect(rows.map(([, served]) => served)).toEqual(rows.map(([own]) => own))
})

test('register_model refuses a model that holds a secret of the environment', () =>
  runCheck(platform, 'secret'))

test('a model that loads slowly is promoted under traffic without a failure, and has a log', () =>
  promoteSlowModel(platform))
