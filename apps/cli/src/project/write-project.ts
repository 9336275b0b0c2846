import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { refuseExisting, writeNewFile } from '../commands/dags/new-file.ts'
import { projectFileName } from './targets.ts'

const templates = join(import.meta.dirname, '../../templates/project')

const copies: readonly (readonly [path: string, template?: string])[] = [
  [projectFileName],
  ['dags/orders.yaml'],
  ['dags/revenue.py'],
  ['tests/test_dags.py'],
  ['.github/workflows/celeriac.yml', 'workflow.yml'],
  ['.github/actions/celeriac/action.yml', 'action.yml'],
]

/** A repository may have these already. */
const optional = {
  '.gitignore': '.celeriac/\n.venv/\n__pycache__/\nnode_modules/\n',
  'conftest.py': '"""With this file here, pytest lets tests import from dags."""\n',
}

export async function writeProject(directory: string): Promise<{ project: string; files: string[] }> {
  // Two repositories often have folders of the same name, and must not prune each other's DAGs.
  const project = `${basename(resolve(directory)).slice(0, 100)}-${randomBytes(3).toString('hex')}`
  const files = new Map<string, string>()
  for (const [path, template = path] of copies) {
    refuseExisting(join(directory, path))
    const text = await readFile(join(templates, template), 'utf8')
    files.set(
      join(directory, path),
      text.replace('PROJECT_NAME', () => JSON.stringify(project)),
    )
  }
  for (const [path, text] of Object.entries(optional))
    if (!existsSync(join(directory, path))) files.set(join(directory, path), text)
  for (const [file, text] of files) await writeNewFile(file, text)
  return { project, files: [...files.keys()] }
}
