import { encodeBundle } from '@celeriac/artifacts'
import { findPresentPython } from '@celeriac/worker/python'
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, symlink, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { packDocument } from '../../src/steps/pack-document.ts'
import { pullDag } from '../../src/steps/pull-dag.ts'
import { problem, runCli, stubServer } from '../cli-harness.ts'

let directory: string
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'celeriac-steps-'))
})
afterAll(() => rm(directory, { recursive: true, force: true }))

const source = `dag:
  operator_rels: {}
  operator_details:
    clean:
      algo_name: python
      params:
        file: steps/clean.py # the entry
`

/** Returns the path of the project's document. */
async function createProject(files: Record<string, string | Buffer>): Promise<string> {
  const root = await mkdtemp(join(directory, 'project-'))
  for (const [path, content] of Object.entries({ 'dag.yaml': source, ...files })) {
    await mkdir(dirname(join(root, path)), { recursive: true })
    await writeFile(join(root, path), content)
  }
  return join(root, 'dag.yaml')
}

async function pack(document: string) {
  const { bundles, problems } = await packDocument(source, document)
  const [[id, { files = {} } = {}] = []] = bundles
  const said = problems.map(({ severity, message }) => `${severity}: ${message}`)
  return { id, files, paths: Object.keys(files).toSorted(), said }
}

test("Spark's Python brings its files if its path is relative, and not if it names a file on the cluster", async () => {
  const document = await createProject({ 'steps/clean.py': 'import rates', 'steps/rates.py': '' })
  const onSpark = source.replace('algo_name: python', 'algo_name: spark_python')
  const { text, bundles } = await packDocument(onSpark, document)
  const [[id, { files }] = ['', { files: {} }]] = bundles
  expect(Object.keys(files).toSorted()).toEqual(['steps/clean.py', 'steps/rates.py'])
  expect(text).toContain(`bundle: "${id}"`)
  for (const file of ['/srv/clean.py', 's3://code/clean.py']) {
    const unpacked = onSpark.replace('steps/clean.py', file)
    expect(await packDocument(unpacked, document)).toMatchObject({ text: unpacked, problems: [] })
  }
})

test('a step brings the modules that it imports and the files that it names, and nothing else', async () => {
  const needed = {
    'steps/clean.py': [
      '"""import unused"""',
      'import os, sibling as s  # import unused',
      'from lib.text import (\n  words,  # why\n  other as o,\n)',
      'from . import \\\n  relative',
      'if True: import 数据',
      'importlib.import_module("lib.dynamic")',
      'rates = read("./data/rates.csv"), Path(__file__).parent / "sql" / "q.sql", frame["train"], "data"',
      '# celeriac: include lookups/',
      '# celeriac: exclude lookups/large',
    ].join('\n'),
    'steps/__init__.py': '',
    'steps/sibling.py': 'import sibling',
    'steps/relative.py': 'from ..top import *',
    'steps/sql/q.sql': '',
    'top.py': '',
    '数据.py': '',
    'lib/text/__init__.py': '',
    'lib/text/words.py': '',
    'lib/dynamic.py': '',
    'data/rates.csv': 'a\r\n1\r\n',
    'lookups/deep/b.bin': Buffer.of(0, 255),
  }
  const unneeded = [
    'unused.py',
    'train',
    'data/other.csv',
    'lookups/large/x.csv',
    'lookups/.DS_Store',
    'OS.py',
  ]
  const packed = await pack(
    await createProject({ ...needed, ...Object.fromEntries(unneeded.map((path) => [path, ''])) }),
  )
  expect([packed.said, packed.paths]).toEqual([[], Object.keys(needed).toSorted()])
  expect(packed.files).toMatchObject({
    'data/rates.csv': 'a\r\n1\r\n',
    'lookups/deep/b.bin': { base64: 'AP8=' },
  })
})

test('line ends, byte-order marks and UTF-16 do not change the hash', async () => {
  const code = '# é\nimport a\n'
  const saved = [code, `\uFEFF${code.replaceAll('\n', '\r\n')}`, Buffer.from(`\uFEFF${code}`, 'utf16le')]
  for (const content of saved)
    expect((await pack(await createProject({ 'steps/clean.py': content, 'a.py': '' }))).id).toBe(
      encodeBundle({ 'a.py': '', 'steps/clean.py': code }).id,
    )
})

test('another encoding is kept if the file declares it, and refused if not', async () => {
  const declared = Buffer.from('# coding: latin-1\nopen("é.csv")\n', 'latin1')
  expect((await pack(await createProject({ 'steps/clean.py': declared, 'é.csv': '' }))).files).toEqual({
    'steps/clean.py': { base64: declared.toString('base64') },
    'é.csv': '',
  })
  expect(
    (await pack(await createProject({ 'steps/clean.py': Buffer.from('# café \n', 'latin1') }))).said,
  ).toEqual([expect.stringMatching(/^error: steps\/clean.py: the text is not UTF-8/)])
})

test('secrets, hidden files, environments and links out of the project stay behind', async () => {
  const document = await createProject({
    'steps/clean.py': 'load(".env")\nopen("account.json")\n# celeriac: include conf',
    '.env': 'PASSWORD=1',
    'account.json': '{"key": "-----BEGIN PRIVATE KEY-----\\nAAAA"}',
    'conf/prod.env': '',
    'conf/python/pyvenv.cfg': '',
    'conf/fine.txt': '',
  })
  await writeFile(join(directory, 'outside.txt'), '')
  const links = {
    out: join(directory, 'outside.txt'),
    disguised: '../.env',
    loop: '.',
    same: 'fine.txt',
    gone: 'x',
  }
  for (const [name, target] of Object.entries(links))
    await symlink(target, join(dirname(document), 'conf', name))
  const { paths, said } = await pack(document)
  expect(paths).toEqual(['conf/fine.txt', 'conf/same', 'steps/clean.py'])
  expect(said.toSorted()).toEqual(
    [
      '1: .env is hidden',
      '2: account.json holds a private key',
      '3: conf/gone is a broken link',
      '3: conf/out is a link that leaves the project',
      '3: conf/prod.env is named like a secret',
      '3: conf/python is a virtual environment',
    ].map((text) => `warning: steps/clean.py, line ${text}, so it is not packed`),
  )
})

test('files beyond the limit are refused, and the largest are named', async () => {
  const document = await createProject({ 'steps/clean.py': '\nopen("big.csv")', 'big.csv': '' })
  await truncate(join(dirname(document), 'big.csv'), 33 * 1_048_576)
  expect((await pack(document)).said).toEqual([
    expect.stringMatching(/^error: .* 32 MiB .* the largest are big.csv \(33.0 MiB\), steps/),
  ])
})

test("validate reports a missing file once, at the document's line", async () => {
  const document = await createProject({ 'steps/Clean.py': '' })
  const { code, out } = await runCli('validate', document)
  expect(code).toBe(4)
  expect(out).toContain(`${document}:7:15: error unpackable_file: there is no file steps/clean.py`)
  expect(out).toContain('did you mean steps/Clean.py?')
  expect(out).toContain('not valid: 1 error')
})

const flow = (details: string): string => `dag: {operator_rels: {}, operator_details: {${details}}}`

test.each([
  ['CRLF', source.replaceAll('\n', '\r\n')],
  ['a Windows path', source.replace('steps/', '.\\steps\\')],
  ['an empty bundle', `${source}        bundle:\n`],
  [
    'JSON',
    '{"dag": {"operator_rels": {}, "operator_details": {"a": {"algo_name": "algo_local_python", "params": {"file": "steps/clean.py"}}}}}',
  ],
  [
    'anchors',
    flow(
      'a: &a {algo_name: python, params: &p {file: steps/clean.py}}, b: *a, c: {algo_name: python, params: {<<: *p, row_wise: true}}',
    ),
  ],
])('a document with %s is valid once packed', async (_name, text) => {
  const { code, out } = await runCli(
    'validate',
    await createProject({ 'dag.yaml': text, 'steps/clean.py': '' }),
  )
  expect([code, out]).toEqual([0, expect.not.stringContaining('error')])
})

test("run uploads the files first, and shows the server's problems at the lines of the user's file", async () => {
  const document = await createProject({ 'dag.yaml': `${source}        wrong: 1\n`, 'steps/clean.py': 'x' })
  const { id } = encodeBundle({ 'steps/clean.py': 'x' })
  const wrong = {
    code: 'unknown_parameter',
    severity: 'error',
    message: 'no',
    line: 9,
    column: 9,
    path: '',
    suggestion: null,
  }
  const server = await stubServer(({ url }) =>
    url.endsWith('/bundles')
      ? { body: { id, files: [] } }
      : problem(422, 'VALIDATION_DAG_INVALID', 'bad', { problems: [wrong] }),
  )
  const { err } = await server.run('run', document)
  await server.run('run', document, '--plan')
  await server.close()
  expect(server.asked.map(({ url }) => url.split('?')[0])).toEqual([
    '/api/v1/bundles',
    '/api/v1/runs',
    '/api/v1/run-plans',
  ])
  expect(server.asked[1]?.body).toContain(
    `        bundle: "${id}"\n        file: steps/clean.py # the entry\n`,
  )
  expect(err).toContain('clean: uploading steps/clean.py')
  expect(err).toContain(`${document}:8:9: error unknown_parameter`)
})

test('a step with a bundle is sent as it is, with a warning if a local file could be mistaken for its code', async () => {
  const pinned = `${source}        bundle: ${'a'.repeat(64)}\n`
  const packed = await packDocument(pinned, await createProject({ 'steps/clean.py': '' }))
  expect(packed).toMatchObject({ text: pinned, problems: [{ code: 'file_left_out', line: 7 }] })
})

async function pull(text: string, bundles: Record<string, object>) {
  const folder = await mkdtemp(join(directory, 'pulled-'))
  const client = { getBundle: (id: string) => Promise.resolve({ id, files: bundles[id] }) }
  const pulled = await pullDag({ source: text } as never, folder, client as never)
  const files = pulled.files.map((file) => file.slice(folder.length + 1))
  return { ...pulled, files, text: await readFile(pulled.document, 'utf8') }
}

test.each([source, flow('a: {algo_name: python, params: {file: steps/clean.py}}')])(
  'pull gives back the project that was submitted',
  async (text) => {
    const packed = await packDocument(text, await createProject({ 'steps/clean.py': 'import a', 'a.py': '' }))
    const pulled = await pull(
      packed.text,
      Object.fromEntries([...packed.bundles].map(([id, { files }]) => [id, files])),
    )
    expect(pulled).toMatchObject({ text, notes: [] })
    expect((await packDocument(text, pulled.document)).text).toBe(packed.text)
  },
)

test('pull keeps the hash of a step whose files could not be packed again', async () => {
  const step = (id: string): string => `${id}: {algo_name: python, params: {file: s.py, bundle: ${id}}}`
  const text = flow(`${step('a')}, ${step('b')}`)
  const pulled = await pull(text, { a: { 's.py': '', 'x.csv': '', '.envrc': '' }, b: { 's.py': 'other' } })
  expect(pulled).toMatchObject({ text, files: ['s.py', 'x.csv', 'bundle-b/s.py'] })
  expect(pulled.notes).toEqual([
    expect.stringContaining('.envrc'),
    expect.stringContaining('# celeriac: include x.csv'),
    expect.stringContaining('bundle-b/'),
  ])
})

test('pull joins the parts of a file that several Python operators share', async () => {
  const step = (id: string, more = ''): string =>
    `${id}: {algo_name: python, params: {${more}file: s.py, function: ${id}}}`
  const pulled = await pull(flow(`${step('a', 'bundle: a, ')}, ${step('b', 'bundle: b, ')}`), {
    a: { 's.py': 'import os; N = 1\ndef a(): return os.sep * N\n' },
    b: { 's.py': 'import re; N = 1\n\ndef b(): return re.I * N\n' },
  })
  expect(pulled).toMatchObject({ text: flow(`${step('a')}, ${step('b')}`), files: ['s.py'], notes: [] })
  expect(await readFile(join(dirname(pulled.document), 's.py'), 'utf8')).toBe(
    'import os\nimport re\n\n\nN = 1\n\n\ndef a(): return os.sep * N\n\n\ndef b(): return re.I * N\n',
  )
})

const across = flow(
  [
    'a: {command: {connection: dbt, folder: ../dbt}}',
    'b: {algo_name: python, params: {file: ../lib/b.py}}',
    'c: {algo_name: python, params: {file: c.py}}',
    'd: {algo_name: execute_sql, params: {file: ../dbt/a.sql}}',
  ].join(', '),
)

async function createRepository(): Promise<string> {
  const files = {
    'dbt/a.sql': 'SELECT 7',
    'dbt/target/a.sql': '',
    'lib/b.py': '',
    'dags/c.py': 'open("../é.ini")',
  }
  const root = dirname(await createProject({ ...files, 'é.ini': '', '.gitignore': 'target/' }))
  execFileSync('git', ['init', '--quiet', root])
  await symlink('a.sql', join(root, 'dbt/link.sql'))
  await symlink(import.meta.filename, join(root, 'dbt/outside'))
  return join(root, 'dags/dag.yaml')
}

test('operators reach any file of their project, and pull gives those back', async () => {
  const { text, bundles } = await packDocument(across, await createRepository())
  const stored = Object.fromEntries([...bundles].map(([id, { files }]) => [id, files]))
  expect(Object.values(stored).map(Object.keys)).toEqual([
    ['lib/b.py'],
    ['__parent__/é.ini', 'c.py'],
    ['a.sql', 'link.sql'],
  ])
  expect(text).toContain('SELECT 7')
  const pulled = await pull(text, stored)
  expect(pulled.notes).toEqual([])
  expect((await packDocument(pulled.text, pulled.document)).text).toBe(text)
})

test('a machine without Python packs the same files', { timeout: 120_000 }, async () => {
  const document = await createRepository()
  const { text, problems } = await packDocument(across, document)
  vi.stubEnv('CELERIAC_PYTHON', join(directory, 'no-python'))
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await packDocument(across, document)).toMatchObject({ text, problems })
})

test('a fault of a Python that starts is reported, not hidden by packing without it', async () => {
  const document = await createProject({ 'steps/clean.py': '' })
  const python = join(dirname(document), 'python')
  const script = '#!/bin/sh\n[ "$1" = -I ] && exec "$REAL" "$@"\necho MemoryError >&2; exit 1'
  await writeFile(python, script.replace('$REAL', await findPresentPython()), { mode: 0o700 })
  vi.stubEnv('CELERIAC_PYTHON', python)
  onTestFinished(() => void vi.unstubAllEnvs())
  await expect(pack(document)).rejects.toThrow('did not pack the files: MemoryError')
})

test('code that the packer cannot parse is reported, because its computed paths stay behind', async () => {
  const files = {
    'steps/clean.py': 'import lib',
    'lib.py': 'glob(f"sql/{a}.sql")\nnew syntax',
    'sql/a.sql': '',
  }
  expect((await pack(await createProject(files))).said).toEqual([
    expect.stringMatching(
      /^warning: lib.py, line 2: Python 3.\d+ cannot parse .*invalid syntax.* not packed/,
    ),
  ])
  const step = (id: string): string =>
    `${id}: {algo_name: python, params: {bundle: ${id}, file: s.py, function: f}}`
  const { notes } = await pull(flow(`${step('a')}, ${step('b')}`), {
    a: { 's.py': 'new syntax' },
    b: { 's.py': '' },
  })
  expect(notes).toContainEqual(expect.stringMatching(/^s.py: .*cannot parse/))
})

test('packing runs no code of the project, even if Python or git is set up to', async () => {
  const mark = join(directory, 'project-code-ran')
  const code = `open(${JSON.stringify(mark)}, "w")`
  const files = { 'steps/clean.py': code, 'sitecustomize.py': code, 'difflib.py': code }
  const document = await createProject(files)
  const cwd = dirname(document)
  execFileSync('git', ['init', '--quiet'], { cwd })
  execFileSync('git', ['config', 'core.fsmonitor', `touch '${mark}'`], { cwd })
  await writeFile(join(cwd, 'steps/__init__.py'), code)
  vi.stubEnv('PYTHONPATH', cwd)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect((await pack(document)).paths).toEqual(['steps/__init__.py', 'steps/clean.py'])
  expect(existsSync(mark)).toBe(false)
})

test('SQL files are read without Python, and under the same rule for names', async () => {
  const document = await createProject({ 'a.sql': 'SELECT 7', 'secrets/a.sql': '' })
  const python = join(dirname(document), 'python')
  await writeFile(python, '#!/bin/sh\ntouch "$0.started"', { mode: 0o700 })
  vi.stubEnv('CELERIAC_PYTHON', python)
  onTestFinished(() => void vi.unstubAllEnvs())
  const step = (file: string): string => `{algo_name: execute_sql, params: {file: ${file}}}`
  expect(
    await packDocument(flow(`a: ${step('a.sql')}, b: ${step('secrets/a.sql')}`), document),
  ).toMatchObject({
    text: expect.stringContaining('SELECT 7'),
    problems: [{ message: 'secrets/a.sql is in secrets, which is named like a secret' }],
  })
  expect(existsSync(`${python}.started`)).toBe(false)
})
