/** Moves large objects to, from and within a bucket, in bounded memory. */
import type { S3 } from '@aws-sdk/client-s3'
import { Readable } from 'node:stream'
import { missingObject, type ByteRange } from '../artifact-store.ts'
import { httpStatusOf, toStoreError, unless, type S3Connection, type S3Failure } from './connection.ts'

export interface S3Object {
  readonly Bucket: string
  readonly Key: string
}

const uploadPartBytes = 8 * 1024 ** 2
const partsAtOnce = 2
/** S3 allows no more. */
const maxParts = 10_000
const maxFruitlessReads = 3

/** An error of `content` is rethrown as it is. */
export async function uploadObject(
  connection: S3Connection,
  target: S3Object,
  content: AsyncIterable<Uint8Array>,
  bytes: number,
): Promise<void> {
  const { Upload } = await import('@aws-sdk/lib-storage')
  const Body = Readable.from(content, { objectMode: false })
  let sourceError: unknown
  Body.once('error', (error) => (sourceError = error))
  const partSize = Math.max(uploadPartBytes, Math.ceil(bytes / maxParts))
  try {
    await connection.send((client) =>
      new Upload({ client, params: { ...target, Body }, partSize, queueSize: partsAtOnce }).done(),
    )
  } catch (error) {
    throw sourceError ?? error
  } finally {
    Body.destroy()
  }
}

/** Returns null if the object is missing. The SDK retries only until the headers arrive, so a broken body is retried here. */
export async function readObject(client: S3, source: S3Object, range?: ByteRange): Promise<Buffer | null> {
  // HTTP has no empty range.
  const Range = range && `bytes=${range.start}-${range.start + Math.max(range.length, 1) - 1}`
  for (let attempt = 1; ; attempt += 1) {
    let body: Readable
    try {
      body = (await client.getObject({ ...source, Range })).Body as Readable
    } catch (error) {
      if ((error as S3Failure).name === 'NoSuchKey') return null
      if (httpStatusOf(error) === 416) return Buffer.alloc(0)
      throw error
    }
    try {
      return Buffer.concat((await body.toArray()) as Buffer[]).subarray(0, range?.length)
    } catch (error) {
      if (attempt === maxFruitlessReads) throw error
    }
  }
}

/** Continues where the connection broke. That also happens when the reader is slower than the idle timeout. */
export async function* downloadObject(
  connection: S3Connection,
  source: S3Object,
): AsyncGenerator<Uint8Array> {
  let [received, fruitlessReads] = [0, 0]
  let first: { readonly ETag?: string | undefined; readonly ContentLength?: number | undefined } | undefined
  for (;;) {
    const rest = received === 0 ? {} : { Range: `bytes=${received}-`, IfMatch: first?.ETag }
    const answer = await connection.send((client) =>
      unless(['NoSuchKey'], client.getObject({ ...source, ...rest })),
    )
    if (answer === null) throw missingObject(source.Key)
    if (received === 0) first = answer
    try {
      for await (const chunk of answer.Body as AsyncIterable<Uint8Array>) {
        received += chunk.length
        fruitlessReads = 0
        yield chunk
      }
      return
    } catch (error) {
      // An error after the last byte is a wrong checksum.
      const isComplete = received === first?.ContentLength
      if (isComplete || (fruitlessReads += 1) >= maxFruitlessReads) throw toStoreError(error)
    }
  }
}

/** Copies on the server. One request copies at most 5 GB, so large objects go in parts. */
export async function copyObject(
  client: S3,
  source: S3Object & { readonly bytes: number },
  target: S3Object,
  leastPartBytes: number,
): Promise<void> {
  const CopySource = `${source.Bucket}/${source.Key}`.split('/').map(encodeURIComponent).join('/')
  if (source.bytes <= leastPartBytes) return void (await client.copyObject({ ...target, CopySource }))
  const partBytes = Math.max(leastPartBytes, Math.ceil(source.bytes / maxParts))
  const upload = { ...target, UploadId: (await client.createMultipartUpload(target)).UploadId }
  const copyPart = async (index: number): Promise<{ PartNumber: number; ETag: string | undefined }> => {
    const CopySourceRange = `bytes=${index * partBytes}-${Math.min((index + 1) * partBytes, source.bytes) - 1}`
    const PartNumber = index + 1
    const answer = await client.uploadPartCopy({ ...upload, CopySource, CopySourceRange, PartNumber })
    return { PartNumber, ETag: answer.CopyPartResult?.ETag }
  }
  try {
    const indexes = Array.from({ length: Math.ceil(source.bytes / partBytes) }, (_, index) => index)
    const Parts = []
    while (indexes.length > 0)
      Parts.push(...(await Promise.all(indexes.splice(0, partsAtOnce).map(copyPart))))
    await client.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } })
  } catch (error) {
    // If this fails too, the bucket's lifecycle rule removes the parts.
    await client.abortMultipartUpload(upload).catch(() => undefined)
    throw error
  }
}
