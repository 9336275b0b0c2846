import type { ComputeDriver } from './driver.ts'
import { createLivyDriver } from './livy/livy-driver.ts'
import type { JobPlatform } from './platforms.ts'
import { createRayDriver } from './ray/ray-driver.ts'
import { createSparkDriver } from './spark/spark-driver.ts'

/** The driver of a configured platform. Nothing is reached before its first call. */
export function createDriver(platform: JobPlatform): ComputeDriver {
  const { url, token, python, cores, memory_mib: memoryMib, ca_file: caFile } = platform
  const common = { url, token, python, cores, memoryMib, caFile }
  if (platform.kind === 'ray') return createRayDriver({ ...common, autoscaling: platform.autoscaling })
  const spark = {
    ...common,
    conf: platform.conf,
    codeUrl: platform.code_url,
    codeListen: platform.code_listen,
  }
  return platform.kind === 'spark'
    ? createSparkDriver({ ...spark, webUrl: platform.web_url })
    : createLivyDriver({ ...spark, queue: platform.queue, proxyUser: platform.proxy_user })
}
