/** One short run on a real Ray head. ray.slow.ts has the faults. */
import { afterAll, beforeAll, test } from 'vitest'
import type { Platform } from '../support/platform.ts'
import { startRay, type RayCluster } from './ray-cluster.ts'
import { compareWithLocalRun, createRayPlatform, startRayWorker } from './ray-platform.ts'

let ray: RayCluster
let platform: Platform

beforeAll(async () => {
  platform = await createRayPlatform()
  await Promise.all([platform.start(), startRay().then((started) => (ray = started))])
  await startRayWorker(platform, ray)
})
afterAll(() => Promise.all([platform?.destroy(), ray?.stop()]))

test('the canonical document gives on Ray what it gives locally, and the model deployed there is served', () =>
  compareWithLocalRun(platform, ray, 1_000))
