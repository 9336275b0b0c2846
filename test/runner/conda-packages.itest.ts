import { execFile } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { root } from '../support/processes.ts'

/** A micromamba that runs `$MIDWAY` between two files. Like the real one, it prints no errors with --quiet. */
const micromamba = `#!/bin/sh
for word; do
  [ "$previous" = --prefix ] && prefix=$word
  [ "$word" = --quiet ] && exec 2>/dev/null
  previous=$word
done
mkdir -p "$prefix/bin" && touch "$prefix/bin/erl"
eval "$MIDWAY"
touch "$prefix/bin/rabbitmq-server"
`

async function createCache() {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-conda-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'micromamba'), micromamba, { mode: 0o755 })
  const install = async (MIDWAY = '') => {
    const env = { PATH: `${folder}${delimiter}${process.env['PATH']}`, XDG_CACHE_HOME: folder, MIDWAY }
    const args = [join(root, 'scripts/conda-packages.mjs'), 'rabbitmq']
    return (await promisify(execFile)(process.execPath, args, { cwd: folder, env })).stdout.trim()
  }
  return { folder, install }
}

test('an installation is not harmed by another that starts meanwhile, and both get the same folder', async () => {
  const { folder, install } = await createCache()
  const first = install(
    'touch "$prefix/mine" started; until [ -e go ]; do sleep 0.05; done; [ -e "$prefix/mine" ] || touch harmed',
  )
  await expect.poll(() => existsSync(join(folder, 'started'))).toBe(true)
  const second = await install().finally(() => writeFileSync(join(folder, 'go'), ''))

  expect(await first).toBe(second)
  expect(existsSync(join(folder, 'harmed'))).toBe(false)
  expect(await readdir(second)).toEqual(['erl', 'rabbitmq-server'])
  expect(await install('exit 1')).toBe(second)
})

test('a deleted installation is made again', async () => {
  const { install } = await createCache()
  await rm(join(await install(), '..'), { recursive: true })
  expect(await readdir(await install())).toEqual(['erl', 'rabbitmq-server'])
})

test('an installation that fails once is repeated', async () => {
  const { install } = await createCache()
  const programs = await install('[ -e failed ] || { touch failed; exit 1; }')
  expect(await readdir(programs)).toEqual(['erl', 'rabbitmq-server'])
})

test('an installation that keeps failing says why, and leaves nothing behind', async () => {
  const { folder, install } = await createCache()
  await expect(install('echo No space left on device >&2; exit 1')).rejects.toThrow('No space left on device')
  expect(await readdir(join(folder, 'celeriac-tests'))).toEqual([])
})
