import { exerciseArtifactStore } from '@celeriac/testkit'
import { randomUUID } from 'node:crypto'
import { afterAll, beforeAll, describe } from 'vitest'
import { S3Connection } from '../../packages/artifacts/src/s3/connection.ts'
import { S3Store } from '../../packages/artifacts/src/s3/s3-store.ts'
import { OwnMinio } from '../support/own-minio.ts'

let minio: OwnMinio
let connection: S3Connection
beforeAll(async () => {
  minio = await OwnMinio.start()
  // The smallest part that S3 allows, so that the suite also copies in parts.
  connection = new S3Connection(minio.env, { copyPartBytes: 5 * 1024 ** 2 })
})
afterAll(() => minio.stop())

describe('conformance', () =>
  exerciseArtifactStore(async () => new S3Store(`s3://${minio.bucket}/${randomUUID()}`, connection)))
