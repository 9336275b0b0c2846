/** A data directory of `celeriac standalone`, with a run and a served model. */
import { deepStrictEqual } from 'node:assert/strict'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { ApiClient } from '../../support/api-client.ts'
import { compareAnswers, recordAnswers } from './answers.ts'
import type { Scenario } from './scenario.ts'
import { classifier } from './scenarios/classifier.ts'
import { token, type Site } from './site.ts'

async function withStandalone(site: Site, use: (directory: string) => Promise<unknown>) {
  const directory = join(site.folder, 'embedded')
  const env = { CELERIAC_DATA_DIR: directory, CELERIAC_LOG_LEVEL: 'warn', CELERIAC_API_TOKEN: token }
  const service = await site.start(['standalone', '--concurrency', '2'], env)
  site.api = new ApiClient(service.url, token)
  try {
    return await use(directory)
  } finally {
    await service.stop()
  }
}

async function listOpenToOthers(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { recursive: true })
  const modes = await Promise.all(entries.map(async (entry) => (await stat(join(directory, entry))).mode))
  return entries.filter((_, index) => (modes[index] & 0o077) !== 0)
}

export const embedded: Scenario = {
  leave: (old) =>
    withStandalone(old, async (directory) => ({
      model: await classifier.leave(old),
      answers: await recordAnswers(old.api, directory),
    })),
  async check(now, { model, answers }) {
    await withStandalone(now, async (directory) => {
      await compareAnswers(now.api, directory, answers)
      await classifier.check(now, model)
    })
    deepStrictEqual(await listOpenToOthers(join(now.folder, 'embedded')), [])
  },
}
