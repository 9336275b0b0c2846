import { execFile } from 'node:child_process'
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { listNodes } from '../support/nodes.ts'
import { root } from '../support/processes.ts'

test('a current Node.js caches compiled modules, unless other users can open the cache', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'celeriac-module-cache-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const node = (await listNodes()).at(-1)!
  const cache = join(folder, `modules.${process.geteuid!()}.cache`)
  const loadAndCount = async (name: string) => {
    writeFileSync(join(folder, name), 'export default 1')
    const program = `require(process.argv[1]).enableModuleCache(process.cwd()); import('./${name}')`
    const loader = join(root, 'apps/cli/dist/launch/load-bundle.js')
    await promisify(execFile)(node, ['--eval', program, loader], { cwd: folder, env: {} })
    return readdirSync(cache, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()).length
  }

  expect(await loadAndCount('first.mjs')).toBe(1)
  expect(await loadAndCount('second.mjs')).toBe(2)
  chmodSync(cache, 0o750)
  expect(await loadAndCount('third.mjs')).toBe(2)
})
