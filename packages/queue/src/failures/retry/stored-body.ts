/** The body of a stored task message, opened so that a retry can replace its arguments or followers. */
import {
  createSerializers,
  decodeMsgpack,
  decodeYaml,
  decompress,
  isTaskObject,
  serializerNames,
  type EncodedBody,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import type { HistoryMessage } from '@celeriac/contracts'
import { maxTaskBytes } from '@celeriac/core'
import { parseExactJson, stringifyExactJson } from './exact-json.ts'

export interface CallBody {
  readonly serializer: string
  readonly args: TaskValue
  readonly kwargs: TaskValue
  readonly embed: TaskObject
}

const serializers = createSerializers({ accept: serializerNames })

/** Returns null for a body that only its worker can read, such as a pickle. zstd needs `prepareCompression` first. */
export function openBody({ body, content_type: contentType, headers }: HistoryMessage): CallBody | null {
  const serializer = serializerNames.find((name) => contentType?.split(';')[0]?.endsWith(name))
  if (serializer === undefined) return null
  try {
    const { compression } = headers
    const sent = Buffer.from(body, 'base64')
    const plain =
      typeof compression === 'string' && compression !== ''
        ? decompress(sent, compression, maxTaskBytes)
        : sent
    const value =
      serializer === 'json'
        ? parseExactJson(Buffer.from(plain).toString('utf8'))
        : (serializer === 'yaml' ? decodeYaml : decodeMsgpack)(plain, { keepsFloats: true })
    if (!Array.isArray(value) || value.length !== 3) return null
    const [args = [], kwargs = {}, embed] = value as readonly TaskValue[]
    return { serializer, args, kwargs, embed: isTaskObject(embed) ? embed : {} }
  } catch {
    return null
  }
}

export function encodeBody({ serializer, args, kwargs, embed }: CallBody): EncodedBody {
  if (serializer !== 'json') return serializers.encode([args, kwargs, embed], serializer)
  const body = Buffer.from(stringifyExactJson([args, kwargs, embed]))
  return { contentType: 'application/json', contentEncoding: 'utf-8', body }
}
