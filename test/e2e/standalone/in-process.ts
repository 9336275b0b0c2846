import { silentLogger } from '@celeriac/runtime'
import { copyEmbeddedDatabase } from '@celeriac/testkit'
import { join } from 'node:path'
import { ApiClient } from '../../support/api-client.ts'
import { readSettings } from '../../../apps/cli/src/config.ts'
import { startPlatform } from '../../../apps/cli/src/services/platform.ts'
import {
  standaloneConfigSchema,
  type StandaloneConfig,
} from '../../../apps/cli/src/services/standalone-config.ts'

/** The default settings of `celeriac standalone`, on a new database in this folder. */
export async function createConfig(dataDir: string): Promise<StandaloneConfig> {
  await copyEmbeddedDatabase(join(dataDir, 'pglite'))
  const { config } = await readSettings(standaloneConfigSchema, {})
  return { ...config, dataDir, httpPort: 0, concurrency: 1 }
}

export async function startStandalone(
  config: StandaloneConfig,
): Promise<{ api: ApiClient; stop: () => Promise<void> }> {
  const platform = await startPlatform(config, silentLogger())
  return { api: new ApiClient(platform.url, platform.token.token), stop: () => platform.stop() }
}
