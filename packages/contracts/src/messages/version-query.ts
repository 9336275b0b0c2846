/** A question to all predict workers about one version of a model, and their reports. Workers up to 0.4.0 ignore it. */
import { jsonBroadcast } from '@celeriac/celery/protocol'
import type { Delivery, OutgoingMessage } from '@celeriac/core'
import { z } from 'zod'
import { decodeJson, encodeJson, parseWith } from './json-body.ts'
import { versionQueryMessageType, versionReportMessageType } from './names.ts'

const versionQuerySchema = z.object({
  /** Without it, workers report only on themselves. */
  uri: z.string().min(1).optional(),
  /** Workers load the version, and report a second time when that ends. */
  load: z.boolean().optional(),
  /** Only workers that already serve a model of this name load the version. */
  if_serving: z.string().optional(),
  log: z.boolean().optional(),
})
export type VersionQuery = z.output<typeof versionQuerySchema>

const versionReportSchema = z.object({
  worker: z.string(),
  /** It tells apart two workers of one name. */
  id: z.string(),
  /** The worker takes predictions. */
  is_serving: z.boolean(),
  /** The worker is still loading the models that were in use when it started. */
  is_starting: z.boolean(),
  state: z.enum(['absent', 'loading', 'loaded', 'failed']),
  error: z.string().optional(),
  lines: z
    .array(z.object({ at: z.number(), stream: z.enum(['stdout', 'stderr', 'system']), text: z.string() }))
    .readonly()
    .optional(),
})
export type VersionReport = z.output<typeof versionReportSchema>

interface ReturnAddress {
  readonly replyTo: string
  readonly correlationId: string
}

export const encodeVersionQuery = (
  exchange: string,
  address: ReturnAddress,
  query: VersionQuery,
): OutgoingMessage => ({
  ...jsonBroadcast(exchange),
  ...address,
  persistent: false,
  type: versionQueryMessageType,
  body: encodeJson(query),
})

export const isVersionQuery = ({ type }: Delivery): boolean => type === versionQueryMessageType

/** Throws BROKER_MESSAGE_MALFORMED. */
export const decodeVersionQuery = (delivery: Delivery): VersionQuery =>
  parseWith(versionQuerySchema, decodeJson(delivery.body), 'version query')

export const encodeVersionReport = (
  { replyTo, correlationId }: ReturnAddress,
  report: VersionReport,
): OutgoingMessage => ({
  ...jsonBroadcast(''),
  routingKey: replyTo,
  correlationId,
  persistent: false,
  type: versionReportMessageType,
  body: encodeJson(report),
})

/** Throws BROKER_MESSAGE_MALFORMED. */
export const decodeVersionReport = (delivery: Delivery): VersionReport =>
  parseWith(versionReportSchema, decodeJson(delivery.body), 'version report')
