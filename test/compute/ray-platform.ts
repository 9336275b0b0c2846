/** A platform beside a real Ray head, and the scenario that both tiers run on it. */
import { join } from 'node:path'
import { creditDocument } from '@celeriac/testkit'
import { expect } from 'vitest'
import { finalStates, type RunView } from '../support/api-client.ts'
import { uploadCredit } from '../support/credit-data.ts'
import { Platform } from '../support/platform.ts'
import type { PlatformProcess } from '../support/processes.ts'
import type { RayCluster } from './ray-cluster.ts'

export async function createRayPlatform(): Promise<Platform> {
  const platform = await Platform.create('distributed')
  platform.env['CELERIAC_ALGORITHMS_DIR'] = join(import.meta.dirname, 'algorithms')
  // Heartbeats of one second are not what is tested, and Ray takes the processors for longer than that.
  platform.env['CELERIAC_AMQP_HEARTBEAT_S'] = '30'
  return platform
}

export function startRayWorker(
  platform: Platform,
  ray: RayCluster,
  env: Readonly<Record<string, string>> = {},
): Promise<PlatformProcess> {
  const head = { kind: 'ray', url: ray.url, token: ray.token }
  const offline = { ...head, env: { PIP_NO_INDEX: '1', PIP_FIND_LINKS: join(platform.scratchDir, 'wheels') } }
  const platforms = {
    ray: head,
    huge: { ...head, cores: 99 },
    locked: { ...head, token: 'expired' },
    offline,
  }
  return platform.startWorker(4, ['-Q', 'dc'], {
    CELERIAC_PLATFORMS: JSON.stringify(platforms),
    CELERIAC_DRAIN_TIMEOUT_S: '0',
    CELERIAC_LOG_LEVEL: 'info',
    ...env,
  })
}

export const untilEnded = (platform: Platform, { id }: RunView): Promise<RunView> =>
  platform.api.waitFor(id, finalStates, 400_000)

export async function logOf(platform: Platform, run: RunView, operator: string): Promise<string> {
  const { lines } = await platform.api.json<{ lines: { text: string }[] }>(
    'GET',
    `/api/v1/runs/${run.id}/operators/${operator}/logs`,
  )
  return lines.map(({ text }) => text).join('\n')
}

/** The states of the jobs that Ray has of a run. */
export async function jobsOf(ray: RayCluster, run: RunView): Promise<string[]> {
  const jobs = await ray.get<{ status: string; metadata: { title?: string } | null }[]>('/api/jobs/')
  return jobs.filter(({ metadata }) => metadata?.title?.includes(run.id)).map(({ status }) => status)
}

export async function compareWithLocalRun(
  platform: Platform,
  ray: RayCluster,
  creditRows: number,
): Promise<void> {
  await uploadCredit(platform.api, creditRows)
  const onRay = creditDocument()
    .replace('operator_list: [', '$&deploy, ')
    .replace('"target_index":1}', '$&, {"target":"deploy","source_index":0,"target_index":0}')
    .replace(
      'operator_details:\n',
      '$&    deploy:\n      algo_name: algo_local_model_deploy\n      params: {name: credit}\n',
    )
    .replaceAll(/^( +)algo_name:/gm, '$1executor: dc\n$&')
  const [local, remote] = await Promise.all([
    platform.api.submit(creditDocument()).then((run) => untilEnded(platform, run)),
    platform.api.submit(onRay).then((run) => untilEnded(platform, run)),
  ])
  expect(remote.state, JSON.stringify(remote.operators.map(({ error }) => error))).toBe('succeeded')
  await expect.poll(() => jobsOf(ray, remote)).toEqual(Array.from({ length: 7 }, () => 'SUCCEEDED'))
  const [expected, got] = [local, remote].map(
    ({ operators }) => operators.find(({ algo_name }) => algo_name.endsWith('_eval'))!.metrics,
  )
  for (const key of ['auc', 'ks', 'ap', 'accuracy', 'precision', 'recall', 'f1', 'log_loss', 'brier'])
    expect(got![key], key).toBeCloseTo(expected![key]!, 9)
  expect(await logOf(platform, remote, 'deploy')).toContain('served natively')
  for (const { output } of platform.workers) expect(output).not.toContain(ray.token)
}
