import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { auditActions } from '../../src/http/audit-actions.ts'

test('the reference lists every action of the audit log, and no other', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../../docs/reference/operations.md'), 'utf8')
  const section = page.split(/^#+ /m).find((text) => text.startsWith('Audit actions\n')) ?? ''
  const rows = [...section.matchAll(/^\| `([a-z_]+\.[a-z_]+)` +\| (.*?) +\|$/gm)]
  expect(Object.fromEntries(rows.map(([, action, meaning]) => [action, meaning]))).toEqual(auditActions)
})
