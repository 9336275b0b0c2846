import { cp, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Platform } from '../support/platform.ts'
import { root } from '../support/processes.ts'
import { Projects } from './project.ts'

const examples = join(root, 'examples')
const notebook = JSON.parse(await readFile(join(examples, 'churn.ipynb'), 'utf8'))
let projects: Projects
let platform: Platform

const python = (args: readonly string[], env = {}) =>
  projects.run(projects.directory, join(projects.directory, 'venv', 'bin', 'python'), args, env)

beforeAll(async () => {
  projects = await Projects.create()
  const { directory } = projects
  await projects.run(directory, process.env['CELERIAC_PYTHON'] ?? 'python3', ['-m', 'venv', 'venv'])
  // Building leaves folders beside the sources.
  await cp(join(root, 'packages', 'operators'), join(directory, 'operators'), { recursive: true })
  await python(['-m', 'pip', 'wheel', '--no-deps', '--wheel-dir', 'wheels', './operators'])
  const [wheel = ''] = await readdir(join(directory, 'wheels'))
  await python(['-m', 'pip', 'install', '--no-compile', join('wheels', wheel), 'nbclient', 'ipykernel'])
  platform = await Platform.create('distributed')
  const orders = await readFile(join(examples, 'orders.sql'), 'utf8')
  await platform.withDatabase((client) => client.query(orders))
  Object.assign(platform.env, {
    CELERIAC_CONNECTION_SHOP: platform.databaseUrl,
    CELERIAC_ENVIRONMENTS_DIR: join(platform.scratchDir, 'environments'),
  })
  await platform.start()
}, 900_000)

afterAll(async () => {
  await platform?.destroy()
  await projects.remove()
})

/** These run after the notebook's own cells. */
const checks = [
  // The same model is no better than the champion.
  `
run = client.run(churn).wait()
assert run.metrics["evaluate"]["auc"] == run.metrics["evaluate_2"]["auc"] > 0.85
assert run.operators["deploy"]["state"] == "skipped"
`,
  // A model whose step comes before the split also takes raw rows.
  `
@operator(requirements=["holidays==0.60"], row_wise=True)
def add_holiday(orders: pd.DataFrame, country: str = "DE") -> pd.DataFrame:
    import holidays
    days = holidays.country_holidays(country)
    return orders.assign(holiday=[int(day in days) for day in orders["ordered_on"]]).drop(columns="ordered_on")

@dag(schedule="0 2 * * *")
def churn(min_auc: float = 0.75):
    rows = add_holiday(ops.read_sql(connection="shop", query="SELECT * FROM orders"))
    train, test = ops.split(rows, test=0.2, group="customer_id")
    model = ops.hist_gbdt(train, target="churned")
    report = ops.evaluate(ops.predict(test, model), target="churned")
    ops.deploy(model, report, name="churn", alias="champion", when=report.auc > min_auc)

run = client.run(churn).wait()
frame = run.output("predict").to_pandas()
raw = frame.assign(ordered_on=frame["holiday"].map({1: "2025-05-01", 0: "2025-03-12"})).drop(columns="holiday")
served = client.model("churn").predict(raw)
assert served.attrs["version"] == 2
assert (served["predict_probability"] - frame["predict_probability"]).abs().max() < 1e-6
`,
  `import dataclasses
@dataclasses.dataclass
class Share:
    parts: int`,
  `from celeriac import RunFailed
@operator
def divide() -> dict:
    return {"share": 1 / Share(0).parts}
try:
    client.run(dag(name="division")(lambda: divide())).wait()
except RunFailed as failure:
    print(failure)`,
]

test('the notebook has at most 25 lines of code', () => {
  const lines = notebook.cells.flatMap(({ cell_type: type, source }) => (type === 'code' ? source : []))
  expect(lines.filter((line) => line.trim() !== '').length).toBeLessThanOrEqual(25)
})

test('the notebook goes from a table to scheduled scores, with the installed wheel', async () => {
  const added = checks.map((source, at) => ({ ...notebook.cells[1], id: `check-${at}`, source }))
  const file = join(projects.directory, 'churn.ipynb')
  await writeFile(file, JSON.stringify({ ...notebook, cells: [...notebook.cells, ...added] }))
  await python([join('venv', 'bin', 'jupyter-execute'), '--inplace', file], {
    CELERIAC_SERVER: platform.api.url,
    CELERIAC_API_TOKEN: platform.api.token,
    IPYTHONDIR: join(projects.directory, 'ipython'),
    JUPYTER_DATA_DIR: join(projects.directory, 'jupyter'),
  })
  const executed = await readFile(file, 'utf8')
  expect(executed).toMatch(/<strong>run \S+ of nightly v1: succeeded<\/strong>/)
  expect(executed).toContain('<polyline')
  expect(executed).toMatch(/divide failed in .*Cell In\[8\], line 4 .*ZeroDivisionError/)
  const { rows } = await platform.withDatabase((client) =>
    client.query(
      'SELECT count(*)::int, avg((predict_result = churned)::int)::float AS hits FROM scores JOIN orders USING (id)',
    ),
  )
  expect(rows[0].count).toBe(2000)
  expect(rows[0].hits).toBeGreaterThan(0.85)
}, 900_000)
