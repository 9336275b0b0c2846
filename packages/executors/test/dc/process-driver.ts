import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ComputeDriver, JobStatus } from '../../src/dc/driver.ts'

const script = join(import.meta.dirname, '../../../../scripts/python-env.mjs')
export const { python } = JSON.parse(
  execFileSync(process.execPath, [script, '--json'], { encoding: 'utf8' }),
) as {
  python: string
}

/** A platform whose jobs are processes of this machine. Starter, archive and operators are the real ones. */
export function processDriver(directory: string) {
  const jobs = new Map<string, { child: ChildProcess; output: string; state: JobStatus['state'] }>()
  const driver: ComputeDriver = {
    describe: async () => 'processes',
    room: async () => ({ fits: 'now' }),
    submit: async ({ attemptId, code }) => {
      const cwd = await mkdtemp(join(directory, 'job-'))
      await writeFile(join(cwd, 'starter.py'), code.starter)
      await writeFile(join(cwd, 'job.zip'), code.archive)
      const child = spawn(python, ['starter.py', 'job.zip'], { cwd, env: { ...process.env, TMPDIR: cwd } })
      const job = { child, output: '', state: 'running' as JobStatus['state'] }
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk: Buffer) => (job.output += chunk.toString()))
      child.on('close', (exitCode) => (job.state = exitCode === 0 ? 'finished' : 'failed'))
      jobs.set(attemptId, job)
      return attemptId
    },
    adopt: async (attemptId) => (jobs.has(attemptId) ? attemptId : null),
    status: async (id) => ({ state: jobs.get(id)!.state }),
    logs: async (id, offset) => {
      const { output } = jobs.get(id)!
      return { text: output.slice(offset), offset: output.length }
    },
    stop: async (id) => void jobs.get(id)!.child.kill('SIGKILL'),
    close: async () => {},
  }
  return { ...driver, jobs }
}
