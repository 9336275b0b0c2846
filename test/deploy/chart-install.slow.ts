/** The chart against a real API server. The tests follow one release from its installation to its removal. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { until } from '../support/until.ts'
import { findManifest, releaseArgs, runHelm, type Manifest } from './chart.ts'
import { customResourceDefinitions } from './operator-schemas.ts'
import { OwnKubernetes } from './own-kubernetes.ts'

const core = '/api/v1/namespaces/prod'
const pathOf = (api: string, plural: string): string => `/apis/${api}/namespaces/prod/${plural}`
const deployments = pathOf('apps/v1', 'deployments')
const scaledObjects = pathOf('keda.sh/v1alpha1', 'scaledobjects')
const monitoring = (plural: string): string => pathOf('monitoring.coreos.com/v1', plural)

let cluster: OwnKubernetes

const list = async (path: string): Promise<Manifest[]> => {
  const { kind, items } = await cluster.request('GET', path)
  return items.map((item: object) => ({ kind: kind.replace(/List$/, ''), ...item }))
}
const namesOf = (objects: readonly Manifest[]): string[] =>
  objects.map(({ metadata }) => metadata.name.replace('ml-celeriac-', ''))
const upgrade = (values: object): Promise<string> =>
  runHelm(['upgrade', '--install', ...releaseArgs], values, cluster.kubeconfig)

/** Does the work of the controllers, which are not running. */
const createPod = ({ metadata: { name }, spec: { template } }: Manifest, query = ''): Promise<unknown> =>
  cluster.request('POST', `${core}/pods${query}`, { ...template, metadata: { ...template.metadata, name } })

beforeAll(async () => {
  cluster = await OwnKubernetes.start()
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
  await cluster.request('POST', '/api/v1/namespaces', { metadata: { name: 'prod', labels } })
  for (const definition of customResourceDefinitions)
    await cluster.request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition)
  for (const path of [
    scaledObjects,
    ...['servicemonitors', 'podmonitors', 'prometheusrules'].map(monitoring),
  ])
    await until(() => list(path))
}, 300_000)

afterAll(() => cluster?.stop())

test('the chart installs, and its pods are admitted under the restricted profile', async () => {
  expect(await upgrade({})).toContain('gpu (local): 0 to 4 pods')
  const installed = await list(deployments)
  expect(namesOf(installed)).toEqual(['scheduler', 'worker-default', 'worker-gpu', 'worker-predict'])
  for (const deployment of installed) await createPod(deployment)
  expect(namesOf(await list(scaledObjects))).toEqual(['worker-default', 'worker-gpu'])
  expect(await list(monitoring('prometheusrules'))).toHaveLength(1)
})

test('services, monitors and disruption budgets select the pods that they are meant for', async () => {
  const select = async (plural: string, labels: Record<string, string>): Promise<string[]> => {
    const labelSelector = Object.entries(labels)
      .map((pair) => pair.join('='))
      .join(',')
    return namesOf(await list(`${core}/${plural}?${new URLSearchParams({ labelSelector })}`))
  }
  const [service] = await list(`${core}/services`)
  const [serviceMonitor] = await list(monitoring('servicemonitors'))
  const [podMonitor] = await list(monitoring('podmonitors'))
  expect(await select('pods', service!.spec.selector)).toEqual(['scheduler'])
  expect(await select('services', serviceMonitor!.spec.selector.matchLabels)).toEqual(['scheduler'])
  expect(await select('pods', podMonitor!.spec.selector.matchLabels)).toEqual([
    'worker-default',
    'worker-gpu',
    'worker-predict',
  ])
  const budgets = await list(pathOf('policy/v1', 'poddisruptionbudgets'))
  expect(budgets).toHaveLength(4)
  for (const budget of budgets)
    expect(await select('pods', budget.spec.selector.matchLabels)).toEqual(namesOf([budget]))
})

test('an upgrade changes images and groups, and keeps the replicas that the autoscaler chose', async () => {
  await cluster.request('PATCH', `${deployments}/ml-celeriac-worker-gpu/scale`, { spec: { replicas: 3 } })
  await upgrade({
    workerDefaults: { image: { tag: 'next' } },
    workers: { predict: null, large: { memory: '64Gi', replicas: 0 } },
    artifacts: { url: 'file:///artifacts', existingClaim: 'shared' },
  })
  const upgraded = await list(deployments)
  expect(namesOf(upgraded)).toEqual(['scheduler', 'worker-default', 'worker-gpu', 'worker-large'])
  const gpu = findManifest(upgraded, 'Deployment', 'worker-gpu').spec
  expect([gpu.replicas, gpu.template.spec.containers[0].image]).toEqual([
    3,
    'registry.example/celeriac-worker:next',
  ])
  const large = findManifest(upgraded, 'Deployment', 'worker-large')
  expect(large.spec.replicas).toBe(0)
  await createPod(large)
})

test('the server refuses a privileged pod and a misspelt field, so the tests above can fail', async () => {
  const [scheduler] = await list(deployments)
  scheduler!.spec.template.spec.containers[0].securityContext.allowPrivilegeEscalation = true
  await expect(createPod(scheduler!, '?dryRun=All')).rejects.toThrow('violates PodSecurity')
  const extraTriggers = [{ type: 'cron', metadata: {}, metricTyp: 'Value' }]
  await expect(upgrade({ workers: { large: {}, gpu: { autoscaling: { extraTriggers } } } })).rejects.toThrow(
    /metricTyp: field not declared in schema/,
  )
})

test('uninstalling removes the release', async () => {
  await runHelm(['uninstall', 'ml', '--namespace', 'prod'], {}, cluster.kubeconfig)
  for (const path of [deployments, scaledObjects, `${core}/services`]) expect(await list(path)).toEqual([])
})
