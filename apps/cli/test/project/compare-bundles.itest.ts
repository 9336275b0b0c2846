/** A publish does not silently change the files that an operator had. */
import { findPresentPython } from '@celeriac/worker/python'
import { execFile, execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Installation } from '../../../scheduler/test/starts/installation.ts'
import { runCli } from '../cli-harness.ts'
import { createFolder, writeFiles, yamlDag } from './project-folders.ts'

const site = new Installation()
beforeAll(() => site.start())
afterAll(() => site.stop())

async function cli(...words: string[]) {
  const { code, out, err } = await runCli(
    ...words,
    '--server',
    site.access.server,
    '--token',
    site.access.token,
  )
  return { isDone: code === 0, said: out + err }
}

async function python(folder: string, file: string) {
  const code = `import sys, celeriac
dag = __import__("flow").flow if sys.argv[3] == "flow.py" else sys.argv[3]
celeriac.Client(sys.argv[1], token=sys.argv[2]).register(dag)`
  const words = ['-c', code, site.access.server, site.access.token, file]
  return promisify(execFile)(await findPresentPython(), words, { cwd: folder }).then(
    ({ stderr }) => ({ isDone: true, said: stderr }),
    ({ stderr }) => ({ isDone: false, said: stderr }),
  )
}

let projects = 0
function createProject(): string {
  const name = `files-${++projects}`
  const folder = createFolder({
    'celeriac.project.yaml': `name: ${name}`,
    'step.py': 'import rates\ndef main():\n    open("local/vat.txt"), open("old.txt")\n',
    'rates.py': '',
    'local/vat.txt': '0.19',
    'old.txt': '',
    'flow.yaml': yamlDag(name, '{ algo_name: python, params: { file: step.py, function: main } }'),
  })
  execFileSync('git', ['init', '-q'], { cwd: folder })
  return folder
}

const pythonFlow = (name: string, body: string): string => `from pathlib import Path
from celeriac import dag, operator
DATA = Path(__file__).parent / "local"
@operator
def a():
    ${body}
@dag(name="${name}")
def flow():
    a()
`

describe.each([
  ['register', (folder: string, file: string) => cli('dags', 'register', join(folder, file))],
  ['apply', (folder: string) => cli('apply', folder)],
  ['the SDK', python],
])('%s', (_way, publish) => {
  test('refuses to leave behind a file that the live version has, until the code excludes it', async () => {
    const folder = createProject()
    expect(await publish(folder, 'flow.yaml')).toMatchObject({ isDone: true })
    rmSync(join(folder, 'old.txt'))
    writeFiles(folder, { 'rates.py': 'import shop', 'src/shop.py': '' })
    expect(await publish(folder, 'flow.yaml')).toEqual({
      isDone: true,
      said: expect.stringMatching(/a: adds shop.py|shop.py \(added\)/),
    })
    writeFiles(folder, { '.gitignore': 'local' })
    expect(await publish(folder, 'flow.yaml')).toEqual({
      isDone: false,
      said: expect.stringContaining('has local/vat.txt, which now stays behind'),
    })
    writeFiles(folder, { 'rates.py': '# celeriac: exclude local/vat.txt' })
    expect(await publish(folder, 'flow.yaml')).toMatchObject({ isDone: true })
  })

  test('names a variable from __file__ once, and guards the files of a @dag too', async () => {
    const folder = createProject()
    rmSync(join(folder, 'flow.yaml'))
    const write = (body: string) => writeFiles(folder, { 'flow.py': pythonFlow(`files-${projects}`, body) })
    const named = 'DATA comes from __file__'
    expect((await publish(write('list(DATA.iterdir())'), 'flow.py')).said).toContain(named)
    expect(await publish(write('sorted(DATA.iterdir())'), 'flow.py')).toEqual({
      isDone: true,
      said: expect.not.stringContaining(named),
    })
    writeFiles(folder, { '.gitignore': 'vat.txt' })
    expect((await publish(folder, 'flow.py')).said).toContain('has local/vat.txt, which now stays behind')
  })
})
