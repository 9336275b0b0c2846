/** A script as a step, from a project folder and from the canvas. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { newestOf, operatorNamed, runTrial } from '../../support/editor.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

const project = {
  'dag.yaml': `
parameters: { rate: 2 }
dag:
  operator_details:
    train:
      algo_name: python
      params:
        file: train.py
        script: true
        args: [--config=settings.json, --rate, '\${{ parameters.rate }}']
        connections: [key]
        outputs: [{ name: scores, type: Report }]
    logged:
      algo_name: python
      params: { code: 'raise SystemExit(1)', script: true, mlflow: tracking }
`,
  'train.py': `
import argparse, json, os
from rates import BONUS
parser = argparse.ArgumentParser()
parser.add_argument("--config", type=open)
parser.add_argument("--rate", type=int)
args = parser.parse_args()
scores = {"score": json.load(args.config) * args.rate + BONUS, "key": len(os.environ["CELERIAC_CONNECTION_KEY"])}
json.dump(scores, open("outputs/scores.json", "w"))
`,
  'rates.py': 'BONUS = 1',
  'settings.json': '10',
  'pasted.yaml': `
name: pasted
dag:
  operator_details:
    pasted:
      algo_name: python
      params:
        code: |
          import sys
          print("n", 1, 2, sep="\\n", file=open(sys.argv[1], "w"))
`,
}

let platform: Platform

beforeAll(async () => {
  platform = await Platform.create('embedded')
  platform.env['CELERIAC_CONNECTION_KEY'] = '{"secret": "k-8d41c07e"}'
  await platform.start()
  for (const [name, text] of Object.entries(project)) await writeFile(join(platform.scratchDir, name), text)
})
afterAll(() => platform?.destroy())

test('a script gets its modules, files and values, and a dry run skips only the one that logs to MLflow', async () => {
  const file = join(platform.scratchDir, 'dag.yaml')
  const { code, stdout, stderr } = await inProcessCli(
    platform,
    'run',
    file,
    '-p',
    'rate=3',
    '--dry-run',
    '--watch',
    '--json',
  )
  expect(code, stdout + stderr).toBe(0)
  expect(JSON.parse(stdout).operators).toMatchObject([
    { metrics: { score: 31, key: 10 } },
    { state: 'skipped' },
  ])
})

test('pasted code becomes a script on the canvas', async () => {
  await inProcessCli(platform, 'dags', 'register', join(platform.scratchDir, 'pasted.yaml'))
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const { url: server, token } = platform.api
  const console = await Console.open(browser, { server, token, look: { width: 1_500 } })
  const page = await console.goto(`/dags/${(await newestOf(platform.api, 'pasted')).id}`)
  await operatorNamed(page, 'Python').click()
  const group = (name: string) => page.getByRole('group', { name })
  await group('Run as a script').locator('input').check()
  await page.getByRole('button', { name: 'Add an argument' }).click()
  await group('Arguments').locator('input, textarea').fill('rows.csv')
  await group('Output ports').getByLabel('Path of port 1').fill('rows.csv')
  expect(await console.findings()).toEqual([])
  const run = await runTrial(page, platform.api, () =>
    page.getByRole('button', { name: 'Run draft', exact: true }).click(),
  )
  expect(run).toMatchObject({ state: 'succeeded', operators: [{ metrics: { rows: 2 } }] })
})
