/** For each of 20 production applications, a small one of our own with its Celery version, pool, bootstep and scheduler. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { useTestRabbit } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ensureSideEnvironment } from '../../../scripts/side-environment.mjs'
import { cliPath } from '../../support/processes.ts'
import { patiently, useProbes } from './probe-rig.ts'

const pickles = { task_serializer: 'pickle', accept_content: ['pickle', 'json'] }

// An application whose scheduler is not known gets Celery's.
const applications = [
  { name: 'care', celery: 56, scheduler: 'celery' },
  {
    name: 'treeherder',
    celery: 56,
    scheduler: 'celery',
    broker: 'rabbitmq',
    env: { REMAP_SIGTERM: 'SIGQUIT' },
  },
  {
    name: 'paperless-ngx',
    celery: 57,
    scheduler: 'celery',
    conf: pickles,
    before: '--skip-checks',
    flags: '--without-mingle --without-gossip',
  },
  { name: 'OasisPlatform', celery: 56, scheduler: 'celery', broker: 'rabbitmq' },
  { name: 'doccano', celery: 56, scheduler: 'celery', broker: 'rabbitmq' },
  { name: 'tubearchivist', celery: 57, scheduler: 'database' },
  { name: 'saleor', celery: 56, scheduler: 'own database' },
  {
    name: 'kpi',
    celery: 56,
    scheduler: 'own database',
    flags: `--uid ${process.getuid()} --pidfile worker.pid`,
  },
  { name: 'mit-learn', celery: 57, scheduler: 'redbeat' },
  { name: 'antenna', celery: 54, scheduler: 'database', broker: 'rabbitmq' },
  { name: 'IntelOwl', celery: 54, scheduler: 'database' },
  { name: 'plane', celery: 55, scheduler: 'database', broker: 'rabbitmq' },
  { name: 'onyx', celery: 55, scheduler: 'own', step: 'hub', flags: '--pool=threads' },
  { name: 'open-chat-studio', celery: 56, scheduler: 'database', flags: '--pool=threads' },
  { name: 'bookwyrm', celery: 56, scheduler: 'database', flags: '--pool=threads' },
  { name: 'wger', celery: 57, scheduler: 'celery', flags: '--pool=gevent' },
  { name: 'dify', celery: 56, scheduler: 'celery', flags: '-P gevent' },
  { name: 'nautobot', celery: 56, scheduler: 'own database', step: 'connection' },
  { name: 'suitenumerique/docs', celery: 57, scheduler: 'celery', step: 'tasks' },
]

async function prepare({ celery, broker = 'redis', env, before = '', flags = '', ...kinds }) {
  const files = [`celery${celery}`, 'survey'].map((name) =>
    join(import.meta.dirname, `${name}-requirements.txt`),
  )
  const python = ensureSideEnvironment(`survey${celery}`, files)
  const probes = await useProbes(broker)
  if (broker === 'rabbitmq') {
    const { prefix } = probes.names
    const lease = `${prefix}celeriac.beat.survey.${prefix}celery`
    const rabbit = await useTestRabbit()
    onTestFinished(async () => {
      await rabbit.remove({ queues: [lease, `${lease}.times`], exchanges: [] })
      await rabbit.close()
    })
  }
  const variables = {
    ...env,
    CELERIAC_PYTHON: python,
    PYTHONPATH: import.meta.dirname,
    AWS_EC2_METADATA_DISABLED: 'true',
    SURVEY: JSON.stringify(kinds),
    ...(kinds.scheduler.includes('database') && { DJANGO_SETTINGS_MODULE: 'survey_settings' }),
  }
  const runScript = async (action: string): Promise<string> => {
    const script = probes.run(python, ['survey.py', action], variables)
    expect(await script.closed, script.output).toBe(0)
    return script.output
  }
  await runScript('store')
  const line = `-A survey ${before} worker -B -c 2 ${flags}`.split(' ').filter(Boolean)
  return {
    ...probes,
    runScript,
    worker: probes.run(process.execPath, [cliPath, '--workdir', probes.folder, ...line], variables),
  }
}

test.for(applications)(
  'an application like $name swaps its worker and its beat',
  { timeout: 600_000 },
  async (row) => {
    const { runScript, folder, names, worker } = await prepare(row)
    const exists = (name: string): boolean => existsSync(join(folder, name))
    await vi.waitFor(() => expect(worker.output).toMatch(/is ready, metrics|^error/m), patiently)
    expect(worker.output).not.toMatch(/^error|no effect|Traceback/m)

    expect(await runScript('call')).toContain('sum 5')
    await vi.waitFor(() => expect(exists('fired'), worker.output).toBe(true), patiently)
    await vi.waitFor(() => expect(exists('alive')).toBe(row.step !== undefined), patiently)
    expect(readFileSync(join(folder, 'ready'), 'utf8')).toBe(`${names.prefix}celery`)

    worker.child.kill('SIGTERM')
    await worker.closed
    expect(exists('alive')).toBe(false)
    expect(worker.output).not.toContain('Traceback')
  },
)

test('an application like notifications-api is refused for its broker', { timeout: 600_000 }, async () => {
  const { worker } = await prepare({ celery: 56, scheduler: 'celery', url: 'sqs://key:secret@127.0.0.1:1' })
  expect(await worker.closed).toBe(78)
  expect(worker.output).toContain('the broker sqs is not supported')
})
