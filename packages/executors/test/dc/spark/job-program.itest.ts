import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { jobProgram } from '../../../src/dc/spark/job-program.ts'
import { pythonJob } from './scenes.ts'

/** Only what the program calls, since PySpark itself cannot open a context on YARN without a cluster. */
const pysparkStandIn = `
import os
class SparkConf(dict):
    def __init__(self): super().__init__({"spark.master": os.environ["MASTER"]})
    def setAll(self, pairs): self.update(pairs); return self
class SparkContext:
    _ensure_initialized = staticmethod(lambda: None)
    def __init__(self, conf): print("opened with", conf["spark.executor.instances"])
    def __enter__(self): pass
    def __exit__(self, *raised): print("stopped")
`

test.each([
  ['yarn', ['opened with 1', 'the archive', 'stopped']],
  ['spark://127.0.0.1:7077', ['the archive']],
])(
  'a job without a session has a context only on YARN, and keeps its exit code: %s',
  async (master, lines) => {
    const folder = await mkdtemp(join(tmpdir(), 'celeriac-program-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    const file = join(folder, 'celeriac_job.py')
    const starter = 'import sys; print(open(sys.argv[1]).read()); sys.exit(3)'
    await writeFile(join(folder, 'pyspark.py'), pysparkStandIn)
    await writeFile(
      file,
      jobProgram(pythonJob('a1', starter, { env: { MASTER: master } }), { opensContextOnYarn: true }),
    )
    const { status, stdout } = spawnSync('python3', [file], { encoding: 'utf8' })
    expect([status, stdout.trim().split('\n').slice(1)]).toEqual([3, lines])
  },
)

test('the starter gets its archive and its variables as they are, and the file that held them is gone', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-program-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const file = join(folder, 'celeriac_job.py')
  const text = '"""\\ $HOME {{USER_JAR}}\n数据'
  const starter = 'import os, sys; print(open(sys.argv[1]).read(), os.environ["TEXT"])'
  await writeFile(file, jobProgram(pythonJob('a1', starter, { env: { TEXT: text } })))
  expect(execFileSync('python3', [file], { encoding: 'utf8' })).toContain(`the archive ${text}\n`)
  expect(existsSync(file)).toBe(false)
})
