import { expect } from 'vitest'
import { ApiClient } from '../../../support/api-client.ts'
import type { Platform } from '../../../support/platform.ts'

export const name = '<b>图 "1".html'
const step = (type: string, returned: string) => ({
  algo_name: 'python',
  params: {
    schema: { title: returned },
    inputs: [{ name: 'rows', required: false, as: 'numpy' }],
    outputs: [{ name: 'made', type }],
    code: `import pathlib
def run(inputs, params):
    (folder := pathlib.Path('plots')).mkdir()
    (page := folder / '${name}').write_text('<p>text')
    return ${returned}`,
  },
})
const operators = {
  page: step('Files', 'page'),
  folder: step('Files', 'folder'),
  object: step('Object', 'page, 1'),
  hidden: { ...step('Files', 'str(page)'), sensitive: true },
}

/** Runs steps that return a file, a folder, an object and a sensitive file. Returns the id of the run. */
export async function storeOutputs(platform: Platform): Promise<string> {
  const dag = { operator_rels: {}, operator_details: operators }
  const runId = (await platform.api.submit(JSON.stringify({ name: 'stored', dag }))).id
  await platform.api.waitFor(runId, ['succeeded'])
  return runId
}

export async function restrictDownloads(platform: Platform, runId: string): Promise<void> {
  const download = (api: ApiClient, operator: string) =>
    api.request('GET', `/api/v1/runs/${runId}/operators/${operator}/outputs/0/download?format=file`)
  const body = JSON.stringify({ name: 'reader', role: 'viewer' })
  const made = await platform.api.json<{ secret: string }>('POST', '/api/v1/tokens', body, 'application/json')
  const viewer = new ApiClient(platform.api.url, made.secret)
  const answer = await download(viewer, 'page')
  expect(await answer.text()).toBe('<p>text')
  expect(answer.headers.get('content-type')).toBe('application/octet-stream')
  expect(answer.headers.get('content-disposition')).toMatch(/^attachment; filename="_b____1_\.html"; /)
  for (const operator of ['object', 'hidden']) {
    expect((await download(viewer, operator)).status).toBe(403)
    expect((await download(platform.api, operator)).status).toBe(200)
  }
}
