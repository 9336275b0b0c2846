import { schedulerConfigSchema } from '@celeriac/scheduler/config'
import { needs } from '@celeriac/testkit'
import { workerConfigSchema } from '@celeriac/worker/config'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { root } from '../support/processes.ts'

const read = (file: string): string => readFileSync(join(root, 'deploy', 'systemd', file), 'utf8')
const services = [
  ['scheduler', schedulerConfigSchema],
  ['worker', workerConfigSchema],
] as const

/** What systemd says about this unit, without its remarks on the other units of the machine. */
function complaintsAbout(unit: string): readonly string[] {
  const directory = mkdtempSync(join(tmpdir(), 'systemd-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'celeriac.service')
  writeFileSync(file, unit.replaceAll('/opt/celeriac', root))
  const { stderr } = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' })
  return stderr.split('\n').filter((line) => line.includes('celeriac.service'))
}

test.each(services)('systemd accepts the unit of the %s', (name) => {
  needs('systemd')
  const unit = read(`celeriac-${name}.service`)
  expect(complaintsAbout(unit)).toEqual([])
  expect(complaintsAbout(unit.replace('KillMode=mixed', 'KillMode=gentle'))).not.toEqual([])
})

test.each(services)('the unit and the secrets file of the %s set only what it reads', (name, schema) => {
  const named = (read(`celeriac-${name}.service`) + read(`${name}.env.example`)).match(
    /CELERIAC_(?!CONNECTION_)\w+/g,
  )!
  expect(Object.values(schema).map(({ env }) => env)).toEqual(expect.arrayContaining(named))
})

test('systemd waits longer for a worker than the worker lets its attempts finish', () => {
  const seconds = (pattern: RegExp): number => Number(pattern.exec(read('celeriac-worker.service'))?.[1])
  expect(seconds(/^TimeoutStopSec=(\d+)$/m)).toBeGreaterThan(seconds(/DRAIN_TIMEOUT_S=(\d+)$/m) + 10)
})
