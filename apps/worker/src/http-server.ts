import type { RequestListener } from 'node:http'

export interface HealthDeps {
  readonly version: string
  readonly contentType: string
  /** The text that Prometheus reads. */
  readonly metrics: () => Promise<string>
  /** What the worker needs to do its work, by name: 'ok' or what is wrong. */
  readonly checks: () => Readonly<Record<string, string>>
}

/** `/metrics`, `/healthz` (the process answers) and `/readyz` (it can take tasks); everything else is 404. */
export const createHealthApp =
  (deps: HealthDeps): RequestListener =>
  ({ method, url = '' }, response) => {
    const path = method === 'GET' || method === 'HEAD' ? url.replace(/\/?(\?.*)?$/, '').toLowerCase() : ''
    void answer(path, deps)
      .catch(() => json(500, { error: 'internal error' }))
      .then(({ status, type, body }) =>
        response
          .writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(body) })
          .end(body),
      )
  }

interface Answer {
  readonly status: number
  readonly type: string
  readonly body: string
}

async function answer(path: string, deps: HealthDeps): Promise<Answer> {
  if (path === '/healthz') return json(200, { status: 'ok', version: deps.version })
  if (path === '/metrics') return { status: 200, type: deps.contentType, body: await deps.metrics() }
  if (path !== '/readyz') return json(404, { error: 'not found' })
  const checks = deps.checks()
  const isReady = Object.values(checks).every((check) => check === 'ok')
  return json(isReady ? 200 : 503, { ready: isReady, checks })
}

const json = (status: number, value: object): Answer => ({
  status,
  type: 'application/json; charset=utf-8',
  body: JSON.stringify(value),
})
