// Hundreds of tests need a migrated database, and copying one takes a tenth of the time of migrating one.
import { migrate } from '@celeriac/store'
import pg from 'pg'

/**
 * @param {string} serverUrl
 * @param {string} runId
 * @returns {Promise<{ env: Record<string, string>, drop: () => Promise<void> }>} `env` names it to `createTestDatabase`
 */
export async function createTemplateDatabase(serverUrl, runId) {
  const name = `template_${runId}`
  await runOnce(serverUrl, `create database ${name}`)
  const url = new URL(serverUrl)
  url.pathname = `/${name}`
  await migrate({ url: url.href })
  return {
    env: { TEST_DATABASE_TEMPLATE: name },
    drop: () => runOnce(serverUrl, `drop database ${name} with (force)`),
  }
}

async function runOnce(url, text) {
  const client = new pg.Client({ connectionString: url })
  await client.connect()
  await client.query(text).finally(() => client.end())
}
