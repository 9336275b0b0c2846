import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'

export interface ReceivedSpan {
  readonly service: unknown
  readonly name: string
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string
  readonly isError: boolean
  readonly attributes: Readonly<Record<string, unknown>>
  readonly events: readonly string[]
  readonly linkedTraces: readonly string[]
}

/** A collector on loopback that speaks OTLP over HTTP with protobuf. */
export class OtlpReceiver {
  readonly spans: ReceivedSpan[] = []
  /** Every byte that it received, to search for text that must not be there. */
  raw = ''
  headers: IncomingHttpHeaders = {}
  /** It takes requests and never answers, like a collector that hangs. */
  isSilent = false
  readonly #server = createServer((request, response) => {
    if (this.isSilent) return
    if (request.url !== '/v1/traces') return void response.writeHead(404).end()
    void buffer(request).then(
      (body) => {
        this.headers = request.headers
        this.raw += body.toString('latin1')
        this.spans.push(...decodeSpans(body))
        response.end()
      },
      () => undefined,
    )
  })

  static async start(): Promise<OtlpReceiver> {
    const receiver = new OtlpReceiver()
    await once(receiver.#server.listen(0, '127.0.0.1'), 'listening')
    return receiver
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** The names of a trace's spans, indented by depth and sorted. A span whose parent is missing stands at the left. */
  tree(traceId: string): string[] {
    const spans = this.spans.filter((span) => span.traceId === traceId)
    const draw = (level: readonly ReceivedSpan[]): string[] =>
      level
        .map(({ name, spanId, isError }) => [
          isError ? `${name} !` : name,
          ...draw(spans.filter(({ parentId }) => parentId === spanId)).map((line) => `  ${line}`),
        ])
        .toSorted((a, b) => (a.join('\n') < b.join('\n') ? -1 : 1))
        .flat()
    return draw(spans.filter(({ parentId }) => !spans.some(({ spanId }) => spanId === parentId)))
  }

  async close(): Promise<void> {
    this.#server.close().closeAllConnections()
    await once(this.#server, 'close')
  }
}

/** The numbers are those of the fields in OpenTelemetry's `trace.proto`. */
const decodeSpans = (request: Buffer): ReceivedSpan[] =>
  fields(request, 1).flatMap((resourceSpans) => {
    const service = attributesOf(field(resourceSpans, 1), 1)['service.name']
    return fields(resourceSpans, 2)
      .flatMap((scope) => fields(scope, 2))
      .map((span) => ({
        service,
        traceId: field(span, 1).toString('hex'),
        spanId: field(span, 2).toString('hex'),
        parentId: field(span, 4).toString('hex'),
        name: field(span, 5).toString(),
        attributes: attributesOf(span, 9),
        events: fields(span, 11).map((event) => field(event, 2).toString()),
        linkedTraces: fields(span, 13).map((link) => field(link, 1).toString('hex')),
        isError: field(field(span, 15), 3)[0] === 2,
      }))
  })

/** Reads texts and integers. */
const attributesOf = (message: Buffer, number: number): Record<string, unknown> =>
  Object.fromEntries(
    fields(message, number).map((pair) => {
      const [integer] = fields(field(pair, 2), 3)
      return [
        field(pair, 1).toString(),
        integer ? varint(integer, 0)[0] : field(field(pair, 2), 1).toString(),
      ]
    }),
  )

const field = (message: Buffer, number: number): Buffer => fields(message, number)[0] ?? Buffer.alloc(0)

function fields(message: Buffer, number: number): Buffer[] {
  const found: Buffer[] = []
  for (let at = 0; at < message.length;) {
    const [tag, afterTag] = varint(message, at)
    const [length, afterVarint] = varint(message, afterTag)
    const type = tag % 8
    const start = type === 2 ? afterVarint : afterTag
    at = type === 0 ? afterVarint : start + (type === 2 ? length : type === 1 ? 8 : 4)
    if (tag >> 3 === number) found.push(message.subarray(start, at))
  }
  return found
}

function varint(bytes: Buffer, start: number): [value: number, end: number] {
  for (let at = start, value = 0; ; at++) {
    const byte = bytes[at] ?? 0
    value += (byte % 128) * 128 ** (at - start)
    if (byte < 128) return [value, at + 1]
  }
}
