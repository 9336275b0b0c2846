import { healthSchema, jsonObjectSchema, readinessSchema } from '@celeriac/contracts'
import type { BrokerState } from '@celeriac/core'
import type { ArtifactStoreProbe, MetricsRegistry } from '@celeriac/runtime'
import type { ModelHealth } from '@celeriac/serving'
import type { Intake, StoreProbe } from '@celeriac/workflows'
import { z } from 'zod'
import { openApiDocument } from './openapi.ts'
import { defineRoute, type Route } from '../http/route.ts'

export interface HealthDeps {
  readonly version: string
  readonly basePath: string
  readonly readiness: (purpose?: 'predictions') => Promise<Readiness>
  readonly metrics: Pick<MetricsRegistry, 'contentType' | 'expose'>
}

export const healthRoutes: readonly Route<HealthDeps>[] = [
  defineRoute('GET /healthz', {
    operationId: 'health',
    summary: 'Liveness check. Does not check dependencies.',
    access: 'public',
    answers: { 200: { description: 'Alive', schema: healthSchema } },
    examples: { Health: { status: 'ok', version: '0.1.0' } },
    handle: (_input, { version }) => ({ status: 200, body: { status: 'ok', version } }),
  }),
  defineRoute('GET /readyz', {
    operationId: 'readiness',
    summary: 'Readiness check: the database and broker are available.',
    access: 'public',
    query: z.object({
      for: z
        .enum(['predictions'])
        .optional()
        .describe(
          'For load balancers: also passes with a full disk, and while no scheduler reaches the database.',
        ),
    }),
    answers: {
      200: { description: 'Ready', schema: readinessSchema },
      503: { description: 'Not ready; the checks say why', schema: readinessSchema },
    },
    examples: { Readiness: { ready: true, checks: { database: 'ok', broker: 'ok' } } },
    async handle({ query }, deps) {
      const { ready, checks } = await deps.readiness(query.for)
      return { status: ready ? 200 : 503, body: { ready, checks } }
    },
  }),
  defineRoute('GET /metrics', {
    operationId: 'metrics',
    reads: 'shared',
    summary: 'Metrics in the Prometheus text format. Requests from other machines need a token.',
    access: 'loopback',
    answers: { 200: { description: 'All metrics', contentType: 'text/plain' } },
    async handle(_input, { metrics }) {
      return {
        status: 200,
        headers: { 'content-type': metrics.contentType },
        body: await metrics.expose(),
      }
    },
  }),
]

/** Apart from the others because it describes them all. */
export const openApiRoute = (others: () => readonly Route[]): Route<HealthDeps> =>
  defineRoute('GET /api/openapi.json', {
    operationId: 'openapi',
    reads: 'shared',
    summary: 'This API as an OpenAPI 3.1 document.',
    access: 'viewer',
    answers: { 200: { description: 'The document', schema: jsonObjectSchema } },
    handle: (_input, { version, basePath }) => ({
      status: 200,
      body: openApiDocument(others(), version, basePath),
    }),
  })

export interface Readiness {
  readonly ready: boolean
  /** Dependency → `ok`, or what is wrong with it. */
  readonly checks: Readonly<Record<string, string>>
}

export const taskBrokerChecks: Readonly<Record<BrokerState, string>> = {
  open: 'ok',
  blocked: 'blocked',
  connecting: 'not connected',
  closed: 'not connected',
}

/**
 * Whether requests may be sent here: database, broker and artifact store can be used, and where `predictions` is given,
 * a worker takes them. Names what is wrong with each. Answers within a second, whatever hangs.
 */
export async function readinessOf(
  parts: {
    readonly probe: Pick<StoreProbe, 'check'>
    readonly intake: Pick<Intake, 'checks'>
    readonly predictions?: Pick<ModelHealth, 'isServed'>
    /** It is reported but does not decide, because runs do not need that broker. */
    readonly checkTaskBroker?: () => string | null
    /** An object store does not decide either: runs wait for it, and loaded models answer without it. */
    readonly artifactProbe?: Pick<ArtifactStoreProbe, 'check'>
    /** A scheduler that alone has lost the database leaves even predictions to its peers. */
    readonly isCutOffAlone?: boolean
  },
  purpose?: 'predictions',
): Promise<Readiness> {
  const isForAll = purpose === undefined
  const [database, isServed, objectStore = 'ok'] = await Promise.all([
    // A check that does not decide is left out, because a load balancer may not wait for one that hangs.
    isForAll || parts.isCutOffAlone === true ? parts.probe.check() : undefined,
    parts.predictions?.isServed(),
    isForAll ? parts.artifactProbe?.check() : undefined,
  ])
  const { broker, disk } = parts.intake.checks()
  const checks = {
    ...(database !== undefined && { database }),
    broker,
    ...(isForAll && { artifact_store: disk }),
    ...(isServed === undefined ? {} : { worker: isServed ? 'ok' : 'takes no predictions' }),
  }
  const ready = Object.values(checks).every((check) => check === 'ok')
  if (objectStore !== 'ok') checks.artifact_store = objectStore
  const taskBroker = parts.checkTaskBroker?.() ?? null
  return { ready, checks: taskBroker === null ? checks : { ...checks, task_broker: taskBroker } }
}
