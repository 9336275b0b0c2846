import { chmodSync, mkdirSync } from 'node:fs'
import { chmod, chown, mkdir, mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ServiceProcess } from '../support/own-service.ts'
import { cliPath, freePort, root } from '../support/processes.ts'
import type { Manifest } from './chart.ts'
import { ImageUser } from './image-user.ts'

export type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>

const python = process.env['CELERIAC_PYTHON'] ?? 'python3'

/**
 * Stands in for the kubelet: runs the containers of a Deployment's pod as plain processes, with their arguments,
 * environment, user and probes. Volumes become folders, and the container's port becomes a free one on loopback.
 */
export class PodProcess {
  readonly url: string
  readonly #spec: Manifest['spec']
  readonly #directory: string
  readonly #secrets: Secrets
  #process: ServiceProcess | null = null

  private constructor(spec: Manifest['spec'], directory: string, secrets: Secrets, port: number) {
    this.#spec = spec
    this.#directory = directory
    this.#secrets = secrets
    this.url = `http://127.0.0.1:${port}`
  }

  static async create(deployment: Manifest, parent: string, secrets: Secrets): Promise<PodProcess> {
    const directory = await mkdtemp(join(parent, 'pod-'))
    await chmod(directory, 0o755)
    return new PodProcess(deployment.spec.template.spec, directory, secrets, await freePort())
  }

  /** Resolves when the pod is ready. */
  async start(): Promise<this> {
    for (const volume of this.#spec.volumes) await this.#createVolume(volume)
    for (const container of this.#spec.initContainers ?? []) {
      const init = this.#spawn(container)
      await init.exited
      // This rejects with the container's output.
      if (init.child.exitCode !== 0) await init.until(() => Promise.reject(new Error('it failed')))
    }
    const main = this.#spawn(this.#spec.containers[0])
    for (const probe of ['startup', 'readiness'] as const)
      await main.until(async () => {
        if (!(await this.probe(probe))) throw new Error(`the ${probe} probe fails`)
      })
    return this
  }

  async probe(kind: 'startup' | 'liveness' | 'readiness'): Promise<boolean> {
    const [container] = this.#spec.containers
    const { path, port } = container[`${kind}Probe`].httpGet
    const { containerPort } = container.ports.find(({ name }) => name === port)
    const { value } = container.env.find(({ name }) => name === 'CELERIAC_HTTP_PORT')
    if (String(containerPort) !== value) throw new Error(`the service does not listen on ${containerPort}`)
    return (await fetch(`${this.url}${path}`)).ok
  }

  /** Resolves with the exit code. The pod has as long as it needs, as under a long grace period. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    if (this.#process?.isRunning === true) this.#process.child.kill(signal)
    await this.#process?.exited
    return this.#process?.child.exitCode ?? null
  }

  async #createVolume({ name, emptyDir, projected }: Manifest['spec']): Promise<void> {
    const path = join(this.#directory, name)
    await mkdir(path)
    if (emptyDir !== undefined) await chmod(path, 0o777)
    for (const { secret } of projected?.sources ?? [])
      for (const { key, path: file } of secret.items) {
        await writeFile(join(path, file), this.#secrets[secret.name]![key]!, { mode: projected.defaultMode })
        if (process.getuid?.() === 0) await chown(join(path, file), 0, this.#spec.securityContext.fsGroup)
      }
  }

  #spawn({ name, args, env, envFrom = [], volumeMounts }: Manifest['spec']): ServiceProcess {
    const onHost = (value: string): string => {
      // The checkout stands for the image, even if it lies below a mount point such as /tmp.
      if (value.startsWith(root)) return value
      const mount = volumeMounts.find(({ mountPath }) => `${value}/`.startsWith(`${mountPath}/`))
      return mount ? join(this.#directory, mount.name, value.slice(mount.mountPath.length)) : value
    }
    const variables = [
      // The image sets these two.
      ['PATH', process.env['PATH']],
      ['CELERIAC_PYTHON', python],
      ...envFrom.flatMap(({ secretRef }) => Object.entries(this.#secrets[secretRef.name]!)),
      ...env.map((variable) => [variable.name, onHost(variable.value)]),
      ['CELERIAC_HTTP_PORT', new URL(this.url).port],
    ].map((pair) => pair.join('='))
    // A pod's seccomp profile forbids user namespaces, so its Python is never confined. A shared data directory has the
    // same effect here, where confinement would cost the capability that reaches an interpreter in root's home.
    const dataDir = env.find((variable) => variable.name === 'CELERIAC_DATA_DIR')?.value
    if (dataDir !== undefined) {
      mkdirSync(onHost(dataDir), { recursive: true })
      chmodSync(onHost(dataDir), 0o777)
    }
    const user = new ImageUser(this.#spec.securityContext.runAsUser, [process.execPath, python])
    const [file, ...words] = user.command(['env', '-i', ...variables, process.execPath, cliPath, ...args])
    const logFile = join(this.#directory, `${String(name)}.log`)
    return (this.#process = new ServiceProcess({ file, args: words, env: {}, logFile }))
  }
}
