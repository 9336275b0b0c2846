/** What a person does in the editor of the console, and what came of it. */
import type { DagView, RunView } from '@celeriac/contracts/http'
import type { Locator, Page } from 'playwright-core'
import { finalStates, type ApiClient } from './api-client.ts'

/** An operator on the canvas, by the title that it shows. */
export const operatorNamed = (page: Page, title: string): Locator =>
  page
    .locator('.react-flow__node')
    .filter({ has: page.getByText(title, { exact: true }) })
    .first()

export const portOf = (page: Page, title: string, port: `${'in' | 'out'}-${number}`): Locator =>
  operatorNamed(page, title).locator(`[data-handleid="${port}"]`)

export const registerDag = (api: ApiClient, name: string, text: string): Promise<DagView> =>
  api.json('POST', `/api/v1/dags?name=${encodeURIComponent(name)}`, text, 'text/yaml')

export const newestOf = (api: ApiClient, dag: string): Promise<DagView> =>
  api.json('GET', `/api/v1/dags/${encodeURIComponent(dag)}`)

/** The edges of a document by algorithm: `split_data 0 → model_gbdt 0`. The plan has full names, however they were written. */
export function edgesOf({ document, operators }: DagView): readonly string[] {
  const { operator_rels: rels } = document['dag'] as unknown as {
    operator_rels: Record<string, { target: string; source_index: number; target_index: number }[]>
  }
  const nameOf = (id: string): string =>
    operators.find((operator) => operator.id === id)?.algo_name.replace('algo_local_', '') ?? id
  return Object.entries(rels)
    .flatMap(([source, edges]) =>
      edges.map(
        ({ target, source_index: from, target_index: to }) =>
          `${nameOf(source)} ${from} → ${nameOf(target)} ${to}`,
      ),
    )
    .toSorted()
}

/** Publishes the open draft through its dialog. A new DAG needs a name. */
export async function publish(page: Page, version: number, name?: string): Promise<void> {
  await page.getByRole('button', { name: 'Publish', exact: true }).click()
  const dialog = page.getByRole('dialog', { name: /^Publish/ })
  if (name !== undefined) await dialog.getByRole('textbox', { name: 'Name' }).fill(name)
  await dialog.getByRole('button', { name: 'Publish', exact: true }).click()
  await page.getByText(`published as v${version}`).waitFor()
  await dialog.waitFor({ state: 'detached' })
}

/** Does what starts a trial, and returns that run once the editor shows that it has ended. */
export async function runTrial(page: Page, api: ApiClient, start: () => Promise<unknown>): Promise<RunView> {
  const [answer] = await Promise.all([
    page.waitForResponse((each) => each.status() === 202 && new URL(each.url()).pathname === '/api/v1/runs'),
    start(),
  ])
  const { id } = (await answer.json()) as { id: string }
  const run = await api.waitFor(id, finalStates)
  const status = page.getByRole('group', { name: 'Last draft run' })
  await status.locator(`a[href$="${id}"]`).waitFor()
  await status.getByText(run.state, { exact: true }).waitFor()
  return api.json('GET', `/api/v1/runs/${id}`)
}
