import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { runCli } from '../cli-harness.ts'

test('migrate uses the database in CELERIAC_DATABASE_URL_FILE, and names it without the password', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-migrate-'))
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  // The socket is in our own empty folder, so the connection fails at once.
  const url = `postgres://app:s3cret@localhost/shop?host=${folder}`
  writeFileSync(join(folder, 'url'), `${url}\n`)
  vi.stubEnv('CELERIAC_DATABASE_URL_FILE', join(folder, 'url'))
  const { code, err } = await runCli('migrate', '--data-dir', folder)
  expect(err).toContain(`database: ${url.replace('s3cret', '***')}`)
  expect(err).not.toContain('s3cret')
  expect(code).not.toBe(0)
  expect(existsSync(join(folder, 'pglite'))).toBe(false)
})
