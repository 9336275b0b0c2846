/**
 * The few fields of other projects' custom resources that the chart uses. Names, types and required fields follow the CRDs
 * of KEDA (kedacore/keda at 8b4f083ca) and the Prometheus operator (prometheus-operator/prometheus-operator at
 * 6adcebc50), both under Apache-2.0. Check a new field against those CRDs before adding it here.
 */
import { z } from 'zod'

const text = z.string()
const texts = z.record(text, text)
const count = z.int32().min(0)
const duration = text.regex(/^([0-9]+[smhd])+$/)
const selector = z.strictObject({ matchLabels: texts })

const endpoint = z.strictObject({
  port: text,
  interval: duration,
  authorization: z.strictObject({ credentials: z.strictObject({ name: text, key: text }) }).optional(),
  relabelings: z.array(
    z.strictObject({
      action: z.enum(['replace']),
      targetLabel: text,
      replacement: text.optional(),
      sourceLabels: z.array(text).optional(),
    }),
  ),
})

const rule = z.strictObject({
  expr: text,
  record: text.optional(),
  alert: text.optional(),
  for: duration.optional(),
  labels: texts.optional(),
  annotations: texts.optional(),
})

const scaledObject = z.strictObject({
  scaleTargetRef: z.strictObject({ name: text.min(1) }),
  minReplicaCount: count,
  maxReplicaCount: count.min(1),
  pollingInterval: count.min(1),
  cooldownPeriod: count,
  advanced: z.strictObject({
    horizontalPodAutoscalerConfig: z.strictObject({
      name: text,
      behavior: z.strictObject({ scaleDown: z.strictObject({ stabilizationWindowSeconds: count }) }),
    }),
  }),
  triggers: z
    .array(
      z.strictObject({
        type: text.min(1),
        name: text.optional(),
        metricType: text.optional(),
        metadata: texts,
        authenticationRef: z.strictObject({ name: text, kind: text.optional() }).optional(),
      }),
    )
    .min(1),
})

function defineResource(apiVersion: string, kind: string, schema: z.ZodType): object {
  const [group, version] = apiVersion.split('/')
  const plural = `${kind.toLowerCase()}s`
  const spec = z.toJSONSchema(schema, {
    target: 'openapi-3.0',
    // A CRD may not say this. The API server rejects unknown fields by itself.
    override: ({ jsonSchema }) => {
      if (jsonSchema.additionalProperties === false) delete jsonSchema.additionalProperties
    },
  })
  const openAPIV3Schema = { type: 'object', properties: { spec } }
  const versions = [{ name: version, served: true, storage: true, schema: { openAPIV3Schema } }]
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
  }
}

const monitoring = 'monitoring.coreos.com/v1'
const ruleGroup = z.strictObject({ name: text.min(1), interval: duration.optional(), rules: z.array(rule) })

export const customResourceDefinitions: readonly object[] = [
  defineResource('keda.sh/v1alpha1', 'ScaledObject', scaledObject),
  defineResource(monitoring, 'ServiceMonitor', z.strictObject({ selector, endpoints: z.array(endpoint) })),
  defineResource(
    monitoring,
    'PodMonitor',
    z.strictObject({ selector, podMetricsEndpoints: z.array(endpoint) }),
  ),
  defineResource(monitoring, 'PrometheusRule', z.strictObject({ groups: z.array(ruleGroup) })),
]
