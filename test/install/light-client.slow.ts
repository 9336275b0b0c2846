/** The client of the wheel for Celery, in an environment that has only that wheel, Celery, and old versions of a database driver and urllib3. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { writeCeleryWheel } from '../../scripts/celery-wheel.mjs'
import { cliPath, freePort, root } from '../support/processes.ts'
import { Projects } from './project.ts'

const flow = `
import pandas as pd
from celeriac import Client, dag, operator, ops

@operator
def make(count: int) -> pd.DataFrame:
    assert count > 0, "no rows"
    return pd.DataFrame({"size": range(count), "kind": ["a", "b"] * (count // 2), "big": [n >= 20 for n in range(count)]})

@dag
def sizes(count: int = 10):
    ops.deploy(ops.logistic_regression(make(count), target="big", features=["size", "kind"]), name="sizes")

Client().register(sizes)
`
const rows = `[{"size": Decimal(1), "kind": "a"}, {"kind": "b", "size": 39.0}, {"size": float("nan")}]`
const light = `
import json
from decimal import Decimal
from celeriac import ApiError, Client, RunFailed

client = Client()
run = client.run("sizes", {"count": 40}).wait()
assert (run.state, run.parameters, client.runs("sizes")[0].id) == ("succeeded", {"count": 40}, run.id)
model = client.model("sizes")
answers = model.predict_rows(${rows} * 700)
assert {each.pop("model_version") for each in answers} == {1}
assert answers == answers[:3] * 700 and model.predict_rows([]) == []
for call, kind, text in [
    (lambda: client.run("sizes", {"count": 0}).wait(), RunFailed, "no rows"),
    (lambda: model.predict_rows([{"size": 1, "kind": "a"}] * 1500 + [{"size": "x"}]), ApiError, "row 1500"),
    (lambda: model.predict({"size": 1}), ImportError, "install the full wheel, celeriac, or use predict_rows"),
    (lambda: run.output("make").to_pandas(), ImportError, "install the full wheel, celeriac, or use download"),
    (client.experiments, ImportError, "install the full wheel"),
]:
    try:
        call()
    except kind as error:
        assert text in str(error), error
    else:
        raise AssertionError(text)
assert run.output("make").download("made.parquet").stat().st_size
print(json.dumps(answers[:3]))
`
const full = `
import json
from decimal import Decimal
from celeriac import Client
print(json.dumps(Client().model("sizes").predict(${rows}).to_dict("records")))
`

test("the light client follows runs, and gets the full client's predictions", async () => {
  const projects = await Projects.create()
  onTestFinished(() => projects.remove())
  const { directory } = projects
  const port = String(await freePort())
  const fullPython = join(root, '.venv', 'bin', 'python')
  const env = { CELERIAC_SERVER: `http://127.0.0.1:${port}` }
  const run = async (file: string, ...args: string[]): Promise<string> =>
    (await projects.run(directory, file, args, env)).stdout
  const platform = spawn(
    process.execPath,
    [cliPath, 'standalone', '--http-port', port, '--python', fullPython],
    {
      cwd: directory,
      env: projects.environment,
    },
  )
  const closed = once(platform, 'close')
  onTestFinished(async () => {
    platform.kill('SIGTERM')
    await closed
  })
  let printed = ''
  for (const stream of [platform.stdout, platform.stderr]) stream.on('data', (text) => (printed += text))

  const python = join(directory, 'venv', 'bin', 'python')
  const { file } = writeCeleryWheel({ version: '1.0.0', license: 'Apache-2.0' }, directory)
  await run(process.env['CELERIAC_PYTHON'] ?? 'python3', '-m', 'venv', 'venv')
  await run(python, '-m', 'pip', 'install', '--no-compile', file, 'psycopg==3.1.9', 'urllib3==1.26.20')
  expect(await run(python, '-m', 'pip', 'freeze')).not.toMatch(/scikit|numpy|pandas|yaml/i)

  await vi.waitFor(() => expect(printed).toContain(' is ready'), { timeout: 300_000, interval: 200 })
  await writeFile(join(directory, 'flow.py'), flow)
  await run(fullPython, 'flow.py')
  const answers = JSON.parse(await run(python, '-c', light)) as { predict_result: unknown }[]
  expect(answers).toEqual(JSON.parse(await run(fullPython, '-c', full)))
  expect(answers[0]?.predict_result).not.toEqual(answers[1]?.predict_result)
}, 900_000)
