import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { serviceActions } from '../../src/accounts/audit-trail.ts'
import { routes } from '../../src/api/route-table.ts'

test('the reference lists every action of the audit log, and no other', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../../docs/reference/operations.md'), 'utf8')
  const section = page.split(/^#+ /m).find((text) => text.startsWith('Audit actions\n')) ?? ''
  const rows = [...section.matchAll(/^\| `([a-z_]+\.[a-z_]+)` +\| (.*?) +\|$/gm)]
  const declared = [
    ...Object.entries(serviceActions),
    ...routes.flatMap(({ audit }) => (typeof audit === 'object' ? [[audit.action, audit.text]] : [])),
  ]
  expect(new Set(rows.map(([, action, text]) => `${action}: ${text}`))).toEqual(
    new Set(declared.map((pair) => pair.join(': '))),
  )
})
