import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { webhookReceiver } from '../../../apps/scheduler/test/notifications/receivers.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

const patient = { timeout: 60_000 }
const document = `
name: nightly
notify: { on_failure: call, on_deadline: [], deadline: 1s }
dag:
  operator_list: [talks, breaks]
  operator_details:
    talks: { algo_name: algo_local_test_sleep, params: { seconds: 0, lines: 3 } }
    breaks: { algo_name: algo_local_test_fail, depends_on: [talks] }
`

test('a late run that fails is told and logged across a killed scheduler, in JSON lines only', async () => {
  const { calls, target } = await webhookReceiver()
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  platform.env['CELERIAC_LOG_LEVEL'] = 'info'
  platform.env['CELERIAC_NOTIFY_TARGETS'] = JSON.stringify({
    hook: { ...target, on: ['failure', 'deadline'] },
    call: { kind: 'task', task: 'tell' },
  })
  const first = await platform.startScheduler({}, ['--json'])
  const answer = await platform.api.request('POST', '/api/v1/runs', document, 'application/yaml')
  const { id } = (await answer.json()) as { id: string }
  // Without a worker the run is late, however fast the machine is.
  for (const line of ['run started', 'notification delivered'])
    await expect.poll(() => first.output, patient).toContain(line)
  await first.stop('SIGKILL')

  const tasks = join(import.meta.dirname, 'talkative-tasks.js')
  const queues = `${platform.topology.celeryQueue},${platform.topology.executorQueue('local')}`
  const [second, worker] = await Promise.all([
    platform.startScheduler({}, ['--json']),
    platform.startWorker(1, ['--json', '--import', tasks, '--pool', 'child', '-Q', queues]),
  ])
  await expect.poll(() => worker.stdout, patient).toContain(`run.failed ${id}`)
  await expect
    .poll(() => calls.map(({ body }) => JSON.parse(body).type), patient)
    .toEqual(['run.deadline_missed', 'run.failed'])
  const listed = await inProcessCli(platform, 'notifications', 'list', '--run', 'latest')
  expect(listed.stdout).toMatch(/nightly +deadline +hook +delivered +1/)
  const [, crashed] = await Promise.all([second.stop(), worker.stop('SIGUSR2')])
  expect(crashed).toMatchObject({ code: 1, stderr: expect.stringContaining('the process has crashed') })

  const output = first.output + second.output + worker.output
  expect(output).toContain('an old feature is used')
  expect(output).not.toMatch(/whsec_|hidden-path/)
  const thread = output
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter((line) => line.run_id === id && line.request_id === answer.headers.get('x-request-id'))
  expect(thread.map(({ msg }) => msg)).toEqual(
    expect.arrayContaining([
      'run accepted',
      'run started',
      'operator finished',
      'operator failed',
      'run finished',
    ]),
  )
})
