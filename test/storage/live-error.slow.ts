import { onTestFinished, test } from 'vitest'
import { closeTheLoop } from '../e2e/serving/live-error.ts'
import { OwnMinio } from '../support/own-minio.ts'
import { Platform } from '../support/platform.ts'

test('predictions are logged, labelled, measured and trained on in a bucket', async () => {
  const minio = await OwnMinio.start()
  onTestFinished(() => minio.stop())
  const platform = await Platform.create('embedded')
  onTestFinished(() => platform.destroy())
  Object.assign(platform.env, minio.env, { CELERIAC_ARTIFACT_URL: `s3://${minio.bucket}/live` })
  await closeTheLoop(await platform.start())
})
