/** The platform that stays after a typed command. The tests share one installation, and each begins with nothing running. */
import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import { processTree } from '@celeriac/runtime'
import { needs } from '@celeriac/testkit'
import { cliPath, root } from '../../support/processes.ts'
import { typeLine } from '../../support/typed-line.ts'

const folder = mkdtempSync(join(tmpdir(), 'celeriac-linger-'))
const at = (...names) => join(folder, ...names)
const python = join(root, '.venv/bin/python')
const inherited = Object.entries(process.env).filter(([name]) => !/^(CELERIAC_|CI$)/.test(name))
const env = {
  ...Object.fromEntries(inherited),
  PATH: `${at('bin')}${delimiter}${process.env['PATH']}`,
  TERM: 'dumb',
  XDG_CONFIG_HOME: folder,
  CELERIAC_PYTHON: python,
  CELERIAC_ALGORITHMS_DIR: at('algorithms'),
  CELERIAC_CONFIG: at('settings.json'),
  PYTHONPATH: at('library'),
}
const patiently = { timeout: 120_000, interval: 100 }
const notice = 'the platform stays for'

/** It prints what it sees of its surroundings, and waits while the file `closed` exists. */
const probe = `
name: probe
dag:
  operator_rels: {}
  operator_details:
    look:
      algo_name: python
      params:
        outputs: []
        code: |
          import os, pathlib, time, words
          def run(inputs, params, ctx):
              folder = pathlib.Path(${JSON.stringify(folder)})
              (folder / "seen").write_text(f"{words.WORD} {os.environ.get('COLOUR')}")
              while (folder / "closed").exists():
                  time.sleep(0.05)
`

const listPlatforms = () =>
  execFileSync('ps', ['-A', '-ww', '-opid=', '-oargs='], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => / celeriac-on-demand /.test(line) && line.includes(folder))
    .map((line) => Number.parseInt(line))
const isRunning = (pid) => /^[^Z]/.test(execFileSync('sh', ['-c', `ps -ostat= -p${pid} || :`]).toString())
const untilNoneRuns = () => expect.poll(listPlatforms, patiently).toEqual([])

/** The platform's arguments name the configuration file, by which `listPlatforms` knows it. */
const launcher = `#!/bin/sh\nexec "${process.execPath}" "${cliPath}" "$@" --config "${at('settings.json')}"\n`

function begin(line, more = {}) {
  const child = typeLine(python, line, { cwd: at('project'), env: { ...env, ...more } })
  const ended = once(child, 'close').then(([code]) => code)
  onTestFinished(async () => void (child.kill() && (await ended)))
  let printed = ''
  child.stdout.on('data', (text) => (printed += text))
  return {
    child,
    prints: (text) => expect.poll(() => printed, patiently).toContain(text),
    endsWith: async (code) => (expect(await ended, printed).toBe(code), printed),
  }
}
/** The long stay keeps a slow machine from ending it, and a test that waits for its end fails. */
const start = (line, more) => begin(line, { CELERIAC_LINGER_S: '3600', ...more })
const type = (line, more) => start(line, more).endsWith(0)

async function leavePlatform(line = 'celeriac models', more = {}) {
  await type(line, more)
  const platforms = listPlatforms()
  expect(platforms).toHaveLength(1)
  return platforms[0]
}

async function startWaitingRun() {
  rmSync(at('seen'), { force: true })
  writeFileSync(at('closed'), '')
  const command = start('celeriac run probe.yaml')
  await expect.poll(() => existsSync(at('seen')), patiently).toBe(true)
  return command
}

beforeAll(() => {
  needs('ps')
  for (const name of ['bin', 'algorithms', 'library', 'project/.celeriac', 'project/below'])
    mkdirSync(at(name), { recursive: true })
  writeFileSync(at('bin/celeriac'), launcher, { mode: 0o755 })
  writeFileSync(at('settings.json'), '{}')
  writeFileSync(at('library/words.py'), 'WORD = "old"\n')
  writeFileSync(at('project/probe.yaml'), probe)
  execFileSync(process.execPath, [cliPath, 'init', 'iris', '--data-only'], { cwd: at('project'), env })
})
afterEach(async () => {
  rmSync(at('closed'), { force: true })
  for (const pid of listPlatforms()) process.kill(pid, 'SIGTERM')
  await untilNoneRuns()
})
afterAll(() => rmSync(folder, { recursive: true }))

test('typed commands share one platform, which says so once, and holds neither terminal nor pipe', async () => {
  const training = begin('celeriac train iris.csv --target category --deploy species 2>/dev/tty | cat')
  expect(await training.endsWith(0)).toContain(`${notice} 60 s`)
  const platforms = listPlatforms()
  const printed = await begin('cd below; cd ..; celeriac predict species iris.csv -o scored.csv').endsWith(0)
  expect(printed).not.toMatch(/stays|waiting/)
  expect(readFileSync(at('project/scored.csv'), 'utf8').trim().split('\n')).toHaveLength(151)
  expect([platforms.length, listPlatforms()]).toEqual([1, platforms])

  // Other clients must not start work on a platform that is about to stop.
  const find =
    'from celeriac.sdk.target import find_target; print(find_target(None, None, None, None).server)'
  const found = await promisify(execFile)(python, ['-c', find], {
    cwd: at('project'),
    env: { ...env, PYTHONPATH: join(root, 'packages/operators/src') },
  })
  expect(found.stdout).toContain(':8780')
  expect(existsSync(at('project/.celeriac/token.server'))).toBe(false)

  expect(await begin('echo "$(celeriac models 2>&1)"').endsWith(0)).toContain('species')
  expect(listPlatforms()).toEqual([])
}, 300_000)

test.each([
  ['a script on a terminal', "sh -c 'celeriac models; :'", {}],
  ['a notebook, which gives the command a terminal of its own', 'exec celeriac models', {}],
  ['a command without a keyboard', 'celeriac models </dev/null', {}],
  ['CI', 'celeriac models', { CI: 'true' }],
  ['a stay of 0 seconds', 'celeriac models', { CELERIAC_LINGER_S: '0' }],
])('%s leaves no process', { timeout: 120_000 }, async (_, line, more) => {
  expect(await begin(line, more).endsWith(0)).not.toContain(notice)
  expect(listPlatforms()).toEqual([])
})

test('it ends by itself with its Python, and a command that arrives as it stops gets a new one', async () => {
  const tree = await processTree(await leavePlatform('celeriac models', { CELERIAC_LINGER_S: '3' }))
  expect(tree.length).toBeGreaterThan(1)
  await expect.poll(() => tree.filter(isRunning), patiently).toEqual([])
  expect(await type('ls .celeriac')).not.toContain('lock')

  const stopping = await leavePlatform()
  expect(await leavePlatform(`kill ${stopping}; celeriac models`)).not.toBe(stopping)
}, 300_000)

test('commands take turns, and Ctrl-C cancels the run and leaves nothing', async () => {
  await leavePlatform()
  const first = await startWaitingRun()
  const second = start('celeriac models')
  await second.prints('waiting for another celeriac command')
  expect(await start('celeriac migrate').endsWith(69)).toContain('another process uses')
  rmSync(at('closed'))
  await first.endsWith(0)
  expect(await second.endsWith(0)).toContain('species')

  const interrupted = await startWaitingRun()
  interrupted.child.stdin.write('\u0003')
  await interrupted.prints('the run is cancelled')
  await untilNoneRuns()
}, 300_000)

test('a closed terminal stops it, and it does not stay for an unfinished run', async () => {
  await leavePlatform()
  const { child } = await startWaitingRun()
  child.kill('SIGKILL')
  await untilNoneRuns()
  expect(await type('celeriac models')).toContain('continues until this command ends')
  expect(listPlatforms()).toEqual([])
  rmSync(at('closed'))
  await type('celeriac run probe.yaml')
}, 300_000)

test('after kill -9, Python ends too, and the next command starts afresh', async () => {
  const tree = await processTree(await leavePlatform())
  process.kill(tree[0], 'SIGKILL')
  await expect.poll(() => tree.filter(isRunning), patiently).toEqual([])
  expect(await type('celeriac models')).toContain('species')
}, 300_000)

test('a command never gets a platform with other variables, settings, code or working directory', async () => {
  const platforms = [await leavePlatform('celeriac run probe.yaml')]
  const blue = { COLOUR: 'blue' }
  platforms.push(await leavePlatform('celeriac run probe.yaml', blue))
  expect(readFileSync(at('seen'), 'utf8')).toBe('old blue')
  for (const [file, text] of [
    ['library/words.py', 'WORD = "newer"\n'],
    ['algorithms/algo_local_mine.py', ''],
    ['settings.json', '{"concurrency": 1}'],
  ]) {
    writeFileSync(at(file), text)
    platforms.push(await leavePlatform('celeriac models', blue))
  }
  platforms.push(await leavePlatform('cd below; celeriac models', blue))
  expect(new Set(platforms).size).toBe(6)
}, 600_000)

test('it gives way to migrate, backup and standalone', async () => {
  for (const line of ['celeriac migrate', 'celeriac backup ../backup']) {
    await leavePlatform()
    await type(line)
    await untilNoneRuns()
  }
  await leavePlatform()
  const standalone = start('celeriac standalone --http-port 0')
  await standalone.prints(' is ready')
  expect(await type('celeriac models')).not.toContain(notice)
  expect(listPlatforms()).toEqual([])
  await type('celeriac schedules add often --dag probe --every 1s')
  standalone.child.stdin.write('\u0003')
  expect(await standalone.endsWith(0)).not.toContain('waiting')
}, 600_000)

test('no schedule fires while it stays', async () => {
  // A run that the schedule began under `standalone` finishes first.
  await type('celeriac run probe.yaml; celeriac run probe.yaml')
  rmSync(at('seen'))
  await type('celeriac models', { CELERIAC_LINGER_S: '4' })
  await untilNoneRuns()
  expect(existsSync(at('seen'))).toBe(false)
}, 300_000)

test('its folder can be copied, moved, replaced and deleted', async () => {
  await leavePlatform()
  expect(await type('cp -a . ../copy; cd ../copy; celeriac models')).toContain('species')
  await type('rm -r ../copy')
  await untilNoneRuns()

  await leavePlatform()
  await type('mv .celeriac ../moved; celeriac restore ../backup --keep-tokens')
  await untilNoneRuns()
  expect(await type('celeriac models --data-dir ../moved', { CELERIAC_LINGER_S: '0' })).toContain('species')

  // A platform that closed its database in good order would now write into the other one.
  const replaced = await leavePlatform()
  const control = readFileSync(at('moved/pglite/global/pg_control'))
  await type(`mv .celeriac ../restored; mv ../moved .celeriac; kill ${replaced} || :`)
  await untilNoneRuns()
  expect(readFileSync(at('project/.celeriac/pglite/global/pg_control')).equals(control)).toBe(true)

  await leavePlatform()
  await type('rm -r .celeriac')
  await untilNoneRuns()
  expect(existsSync(at('project/.celeriac'))).toBe(false)
}, 600_000)
