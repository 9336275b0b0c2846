import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AsyncResult, Celeriac, ControlClient, GroupResult, Signature, Task } from '@celeriac/tasks'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const page = readFileSync(join(root, 'docs/reference/task-api.md'), 'utf8')

/** The names in the first column of the tables below a heading. */
function readDocumented(heading) {
  const section = page.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? ''
  const cells = [...section.matchAll(/^\| (.*?) \|/gm)].map(([, cell]) => cell).join()
  return [...cells.matchAll(/`(\w+)[^`]*`/g)].map(([, name]) => name)
}

test.each(Object.entries({ Celeriac, Task, Signature, AsyncResult, GroupResult, ControlClient }))(
  'the reference has every method of %s',
  (name, { prototype }) => {
    const members = Object.getOwnPropertyNames(prototype).filter((each) => each !== 'constructor')
    expect(readDocumented(name)).toEqual(expect.arrayContaining(members))
  },
)

test.each([
  ['CeleriacOptions', 'CeleriacOptions', 'app/app-options.ts'],
  ['TaskDeclarationOptions', 'TaskDeclarationOptions', 'app/task-declaration.ts'],
  ['TaskDeclarationOptions', 'TaskOptions', 'worker/plain/app/registered-task.ts'],
  ['CallOptions', 'CallOptions', 'app/call-options.ts'],
  ['TaskContext', 'TaskContext', 'worker/plain/app/task-context.ts'],
])('the section %s has every member of %s', (heading, type, file) => {
  const source = readFileSync(join(root, 'packages/queue/src', file), 'utf8')
  const [, body = ''] = new RegExp(`^export interface ${type}\\b[^{]*\\{([^]*?)^\\}`, 'm').exec(source) ?? []
  const members = [...body.matchAll(/^ {2}(?:readonly )?(\w+)[?:(]/gm)].map(([, name]) => name)
  expect(members).not.toEqual([])
  expect(readDocumented(heading)).toEqual(expect.arrayContaining(members))
})
