import { needs } from '@celeriac/testkit'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { imitateSystem } from '../../support/other-systems.ts'

/** Holds 100 MiB that three forks share, and 50 MiB in a shell that it starts. */
const program = `
import os, subprocess, sys
data = b'x' * (100 << 20)
for _ in range(3):
    if os.fork() == 0: sys.stdin.read(); os._exit(0)
subprocess.run(['sh', '-c', 'data=$(head -c 52428800 /dev/zero | tr "\\\\0" x); echo ready; read line'])`

test('on macOS, the programs of an operator count and the pages of its forks count once', async () => {
  needs('ps')
  const child = spawn('python3', ['-c', program], { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.stdin.end())
  await once(child.stdout, 'data')
  const module = new URL('../../../packages/executors/dist/local/memory/tree-memory.js', import.meta.url).href
  const script = `const { measureTrees } = await import(${JSON.stringify(module)})
    console.log((await measureTrees(new Map([[${child.pid}, 0]]), 0)).bytes / 2 ** 20)`
  const env = { ...process.env, ...imitateSystem('darwin') }
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
    env,
  })
  expect(Number(stdout)).toBeGreaterThan(150)
  expect(Number(stdout)).toBeLessThan(350)
})
