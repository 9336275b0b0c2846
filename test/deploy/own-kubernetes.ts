import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { ensureCondaPrograms, probePort, ServiceProcess } from '../support/own-service.ts'
import { freePort } from '../support/processes.ts'

/** A kube-apiserver with its etcd, on loopback. There are no controllers and no nodes, so nothing runs. */
export class OwnKubernetes {
  readonly kubeconfig: string
  readonly #directory: string
  readonly #url: URL
  readonly #certificate: string
  readonly #token = randomUUID()
  readonly #processes: ServiceProcess[] = []

  private constructor(directory: string, port: number) {
    this.#directory = directory
    this.#url = new URL(`https://127.0.0.1:${port}`)
    this.#certificate = join(directory, 'apiserver.crt')
    this.kubeconfig = join(directory, 'kubeconfig')
  }

  static async start(): Promise<OwnKubernetes> {
    const cluster = new OwnKubernetes(await mkdtemp(join(tmpdir(), 'celeriac-kubernetes-')), await freePort())
    try {
      await cluster.#startApiServer(await cluster.#startEtcd())
      await cluster.#writeKubeconfig()
    } catch (error) {
      await cluster.stop()
      throw error
    }
    return cluster
  }

  /** Resolves with the parsed answer, and rejects with the server's message. */
  async request(method: string, path: string, body?: object): Promise<unknown> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { authorization: `Bearer ${this.#token}`, 'content-type': type }
    const ca = await readFile(this.#certificate)
    const sent = request(new URL(path, this.#url), { method, headers, ca }).end(JSON.stringify(body))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const answer = await text(response)
    if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${answer}`)
    return answer.startsWith('{') ? JSON.parse(answer) : answer
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((each) => each.end('SIGKILL')))
    await rm(this.#directory, { recursive: true, force: true })
  }

  async #spawn(name: string, flags: Readonly<Record<string, string>>): Promise<ServiceProcess> {
    const started = new ServiceProcess({
      file: join(await ensureCondaPrograms('kubernetes'), name),
      args: Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
      env: {},
      logFile: join(this.#directory, `${name}.log`),
    })
    this.#processes.push(started)
    return started
  }

  async #startEtcd(): Promise<string> {
    const port = await freePort()
    const url = `http://127.0.0.1:${port}`
    const peerUrl = `http://127.0.0.1:${await freePort()}`
    const etcd = await this.#spawn('etcd', {
      'data-dir': join(this.#directory, 'etcd'),
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `default=${peerUrl}`,
    })
    await etcd.until(() => probePort(port))
    return url
  }

  async #startApiServer(etcdUrl: string): Promise<void> {
    const keyFile = join(this.#directory, 'service-accounts.key')
    const tokenFile = join(this.#directory, 'tokens.csv')
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    await writeFile(keyFile, privateKey.export({ type: 'sec1', format: 'pem' }))
    await writeFile(tokenFile, `${this.#token},admin,admin,system:masters\n`)
    const server = await this.#spawn('kube-apiserver', {
      'etcd-servers': etcdUrl,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': this.#url.port,
      'cert-dir': this.#directory,
      'token-auth-file': tokenFile,
      'service-account-issuer': this.#url.origin,
      'service-account-key-file': keyFile,
      'service-account-signing-key-file': keyFile,
      'service-cluster-ip-range': '10.0.0.0/24',
    })
    await server.until(() => this.request('GET', '/readyz'))
  }

  #writeKubeconfig(): Promise<void> {
    const cluster = { server: this.#url.origin, 'certificate-authority': this.#certificate }
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'own', cluster }],
      users: [{ name: 'own', user: { token: this.#token } }],
      contexts: [{ name: 'own', context: { cluster: 'own', user: 'own' } }],
      'current-context': 'own',
    }
    return writeFile(this.kubeconfig, JSON.stringify(config), { mode: 0o600 })
  }
}
