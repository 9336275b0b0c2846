/** Projects as people lay them out. Each way of submitting one must give its operator the same files. */
import { execFile, execFileSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { createFolder } from '../../../apps/cli/test/project/project-folders.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import type { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

interface Layout {
  readonly name: string
  /** The folder of the DAGs. */
  readonly home: string
  /** The operator's statements, which put the texts that they read into `read`. */
  readonly body: readonly string[]
  readonly files: Readonly<Record<string, string>>
  readonly read: string
  /** The bundle, without the operator's own file. */
  readonly sent: readonly string[]
  readonly reported: readonly string[]
  readonly hasGit?: boolean
}

export const layouts: readonly Layout[] = [
  {
    name: 'flat',
    home: '.',
    body: [
      'names = ["settings.ini", "local.ini", "credentials.json", "outside.txt"]',
      'read = [open(name).read() for name in names if Path(name).exists()]',
    ],
    files: { 'settings.ini': 'a', 'local.ini': 'x', 'credentials.json': 'x', 'other.ini': 'x' },
    read: 'a',
    sent: ['settings.ini'],
    reported: ['credentials.json', 'local.ini', 'outside.txt'],
  },
  {
    name: 'shared',
    home: 'dags',
    body: [
      'import importlib',
      'from common.queries import scripts',
      'read = [*scripts(), (Path(__file__).parent.parent / "conf" / "shop.toml").read_text()]',
      'read += [importlib.import_module(f"regions.{name}").CODE for name in ["eu"]]',
      '# celeriac: include lookups',
    ],
    files: {
      'celeriac.project.yaml': 'name: shared\n',
      'common/queries.py': `from pathlib import Path
SQL = Path(__file__).parent / "sql"
def scripts():
    return [path.read_text() for path in sorted(SQL.glob("*.sql"))]
`,
      'common/sql/daily.sql': 'a',
      'common/sql/weekly.sql': 'b',
      'common/sql/notes.md': 'x',
      'common/unused.py': '',
      'conf/shop.toml': 'c',
      'regions/eu.py': 'CODE = "d"',
      'dags/lookups/codes.csv': '',
      'dags/lookups/local.ini': 'x',
    },
    read: 'abcd',
    sent: [
      '__parent__/conf/shop.toml',
      'common/queries.py',
      'common/sql/daily.sql',
      'common/sql/weekly.sql',
      'lookups/codes.csv',
      'regions/eu.py',
    ],
    reported: [],
  },
  {
    name: 'src',
    home: 'dags',
    body: ['from shop.rates import TEXT', 'read = [TEXT]'],
    files: {
      'celeriac.project.yaml': 'name: src\n',
      'src/shop/__init__.py': '',
      'src/shop/rates.py':
        'from importlib.resources import files\nTEXT = (files(__package__) / "rates.txt").read_text()',
      'src/shop/rates.txt': 'a',
      'src/shop/unused.py': '',
    },
    read: 'a',
    sent: ['shop/__init__.py', 'shop/rates.py', 'shop/rates.txt'],
    reported: [],
  },
  {
    name: 'namespace',
    home: 'dags',
    body: ['from firm import near', 'from firm.tax import far', 'read = [near.TEXT, far.TEXT]'],
    files: {
      'celeriac.project.yaml': 'name: namespace\n',
      'dags/firm/near.py': 'TEXT = "a"',
      'firm/tax/far.py': 'from .texts import TEXT',
      'firm/tax/texts.py': 'TEXT = "b"',
      'firm/unused.py': '',
    },
    read: 'ab',
    sent: ['firm/near.py', 'firm/tax/far.py', 'firm/tax/texts.py'],
    reported: [],
  },
  {
    name: 'unversioned',
    home: 'dags',
    hasGit: false,
    body: ['read = [open(name).read() for name in ["local.ini", "../above.txt"] if Path(name).exists()]'],
    files: { 'dags/local.ini': 'a', 'above.txt': 'x' },
    read: 'a',
    sent: ['local.ini'],
    reported: ['../above.txt'],
  },
  {
    name: 'nested',
    home: '.',
    body: ['read = [path.read_text() for path in sorted(Path("conf").rglob("*.ini"))]'],
    files: {
      'conf/.gitignore': '!local.ini\n/draft.ini\n',
      'conf/draft.ini': 'x',
      'conf/eu/draft.ini': 'a',
      'conf/local.ini': 'b',
    },
    read: 'ab',
    sent: ['conf/eu/draft.ini', 'conf/local.ini'],
    reported: ['conf/draft.ini'],
  },
  {
    name: 'unusual',
    home: 'my dags [v2]',
    body: ['read = [open(name).read() for name in ["-a b.txt", "[x].txt", "数据/é.txt"]]'],
    files: {
      'my dags [v2]/-a b.txt': 'a',
      'my dags [v2]/[x].txt': 'b',
      'my dags [v2]/x.txt': 'x',
      'my dags [v2]/数据/e\u0301.txt': 'c',
    },
    read: 'abc',
    sent: ['-a b.txt', '[x].txt', '数据/é.txt'],
    reported: [],
  },
]

/** Writes a repository that has the layout's operator in a Python DAG and in a YAML one. */
function writeLayout({ name, home, body, files, hasGit = true }: Layout) {
  const statements = ['from pathlib import Path', ...body, 'return {"read": "".join(read)}']
  const code = `def look() -> dict:\n${statements.map((line) => `    ${line}\n`).join('')}`
  const params = '{ file: look.py, function: look, inputs: [], outputs: [{ name: report, type: Report }] }'
  const folder = createFolder({
    ...files,
    '.gitignore': 'local.ini\n',
    [`${home}/look.py`]: code,
    [`${home}/flow.py`]: `from celeriac import dag, operator\n@operator\n${code}@dag(name="${name}_py")\ndef flow():\n    look()\n`,
    [`${home}/flow.yaml`]: `name: ${name}_yaml\ndag:\n  operator_details:\n    look: { algo_name: python, params: ${params} }\n`,
  })
  symlinkSync(join(createFolder({ 'private.txt': 'x' }), 'private.txt'), join(folder, 'outside.txt'))
  if (hasGit) execFileSync('git', ['init', '--quiet', folder])
  return { folder, home: join(folder, home) }
}

/** Takes the folder of the DAGs, and prints what each of them reads in a test and the version that `Client` publishes. */
const sdkProgram = `
import json, sys
from celeriac import Client, load_dag
sys.path.insert(0, sys.argv[1])
from flow import flow
document = f"{sys.argv[1]}/flow.yaml"
read = [each.test().values("look")["read"] for each in (flow, load_dag(document))]
print(json.dumps({"read": read, "versions": [Client().register(each)["version"] for each in (flow, document)]}))
`

export async function checkLayout(layout: Layout, platform: Platform): Promise<void> {
  const { folder, home } = writeLayout(layout)
  const cli = async (...args: string[]) =>
    JSON.parse((await inProcessCli(platform, ...args, '--json')).stdout)
  const { problems } = await cli('apply', folder)
  for (const [kind, entry] of Object.entries({ py: 'flow.py', yaml: 'look.py' })) {
    const dag = `/api/v1/dags/${layout.name}_${kind}`
    const [bundle] = /[\da-f]{64}/.exec((await platform.api.json('GET', dag)).source) ?? []
    const { files } = await platform.api.json('GET', `/api/v1/bundles/${bundle}`)
    expect(Object.keys(files).filter((path) => path !== entry)).toEqual(layout.sent)
    const said = problems.filter(({ file }) => file.endsWith(kind)).map(({ message }) => message)
    expect(said.map((text) => /(\S+) is /.exec(text)?.[1]).toSorted()).toEqual(layout.reported)
    const ran = await inProcessCli(platform, 'run', join(home, `flow.${kind}`), '--watch')
    expect(ran.code, ran.stdout + ran.stderr).toBe(0)
    const [{ id }] = (await cli('runs', '--dag', `${layout.name}_${kind}`)).items
    const { operators } = await platform.api.json('GET', `/api/v1/runs/${id}`)
    expect(JSON.stringify(operators)).toContain(`"read":"${layout.read}"`)
    // Other files would have another hash, and so make a second version.
    expect((await platform.api.json('GET', `${dag}/versions`)).items).toHaveLength(1)
  }
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv/bin/python')
  const env = {
    ...process.env,
    PYTHONPATH: join(root, 'packages/operators/src'),
    CELERIAC_SERVER: platform.api.url,
    CELERIAC_API_TOKEN: platform.api.token,
  }
  const { stdout } = await promisify(execFile)(python, ['-c', sdkProgram, home], { env })
  expect(JSON.parse(stdout)).toEqual({ read: [layout.read, layout.read], versions: [1, 1] })
}
