import { dump, loadAll } from 'js-yaml'
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ensureCondaPrograms } from '../support/own-service.ts'
import { root } from '../support/processes.ts'

export const chartDir = join(root, 'deploy', 'helm', 'celeriac')
const testValues = join(import.meta.dirname, 'chart-values.yaml')

/** A Kubernetes object. The API server checks its fields, so the tests leave them untyped. */
export interface Manifest {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec: Readonly<Record<string, unknown>>
}

/** Runs Helm without the user's configuration. It reaches a cluster only through `kubeconfig`. */
export async function runHelm(
  args: readonly string[],
  values: object = {},
  kubeconfig = devNull,
): Promise<string> {
  const helm = join(await ensureCondaPrograms('kubernetes'), 'helm')
  const home = await mkdtemp(join(tmpdir(), 'celeriac-helm-'))
  const env = { KUBECONFIG: kubeconfig, HOME: home }
  const running = promisify(execFile)(helm, args, { env, maxBuffer: 1 << 24 })
  running.child.stdin?.on('error', () => {}).end(dump(values))
  try {
    return (await running).stdout
  } finally {
    await rm(home, { recursive: true, force: true })
  }
}

/** The arguments for the release `ml` with chart-values.yaml, followed by the values on standard input. */
export const releaseArgs = ['ml', chartDir, '--namespace', 'prod', '--values', testValues, '--values', '-']

export const parseManifests = (text: string): Manifest[] => loadAll(text).filter(Boolean) as Manifest[]

export const renderChart = async (values: object = {}): Promise<Manifest[]> =>
  parseManifests(await runHelm(['template', ...releaseArgs], values))

/** `name` is what follows the prefix of the release, such as `worker-gpu`. */
export function findManifest(manifests: readonly Manifest[], kind: string, name = ''): Manifest {
  const fullName = name === '' ? 'ml-celeriac' : `ml-celeriac-${name}`
  const found = manifests.find((each) => each.kind === kind && each.metadata.name === fullName)
  if (found === undefined) throw new Error(`the chart has no ${kind} ${fullName}`)
  return found
}

export const demandQueryOf = (manifests: readonly Manifest[], group: string): string =>
  findManifest(manifests, 'ScaledObject', `worker-${group}`).spec.triggers[0].metadata.query
