import { expect, onTestFinished, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { PlatformProcess } from '../../support/processes.ts'

const patient = { timeout: 60_000 }
const nap = 'algo_name: algo_local_test_sleep, params: {seconds: 0}'
const document = `{name: nap, dag: {operator_list: [first, later], operator_details: {
  first: {${nap}, resources: {cpu: 4}}, later: {${nap}, depends_on: first, resources: {labels: [licensed]}}}}}`

test('whoever watches a run is told what fits nowhere, and the run ends when such a worker comes', async () => {
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  const small = '--name small@a --cpus 1.5 --memory 2GiB --labels disk=ssd --local-host a --zone eu'
  await Promise.all([platform.startScheduler(), platform.startWorker(1, small.split(' '))])
  await expect
    .poll(async () => (await inProcessCli(platform, 'workers')).stdout, patient)
    .toMatch(/small@a +eu\/a +1.5\/1.5 +2\/2 +0\/0 +disk=ssd/)

  const { id } = await platform.api.submit(document)
  const watcher = new PlatformProcess(['status', id, '--watch'], {
    ...platform.env,
    CELERIAC_SERVER: platform.api.url,
  })
  onTestFinished(async () => void (await watcher.stop()))
  await expect.poll(() => watcher.output, patient).toContain('warning: later')
  await platform.startWorker(1, ['--cpus', '4', '--labels', 'licensed'])
  const { code, stderr } = await watcher.exited
  expect(stderr.match(/^warning: .* fits on no worker/gm)).toEqual([
    'warning: first: it needs 4 CPUs and fits on no worker',
    'warning: later: it needs the label licensed=true and fits on no worker',
  ])
  expect(code).toBe(0)
})
