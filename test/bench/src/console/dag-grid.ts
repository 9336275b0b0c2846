/** Opens the page of a DAG with many operators and runs, from a click in the list of DAGs to the painted cells. */
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright-core'
import type { Standalone } from '../standalone.ts'
import { median } from '../tasks/report.ts'

export interface GridSize {
  readonly operators: number
  readonly runs: number
}

/** The size that the bar applies to, and ten times as many cells. */
export const gridSizes: readonly GridSize[] = [
  { operators: 200, runs: 100 },
  { operators: 2_000, runs: 100 },
]
const barMs = 1_000

/** Waits of no time run in the engine alone, so every cell gets a state and a duration without a worker. */
async function fill({ get, post }: Standalone, name: string, { operators, runs }: GridSize): Promise<void> {
  const details = Object.fromEntries(
    Array.from({ length: operators }, (_, at) => [`step_${at}`, { wait: '0s' }]),
  )
  await post('/api/v1/dags', JSON.stringify({ name, dag: { operator_details: details } }))
  const to = new Date(Date.UTC(2020, 0, runs)).toISOString().slice(0, 10)
  const range = { from: '2020-01-01', to, when: { cron: '@daily' } }
  await post(`/api/v1/dags/${name}/backfill`, JSON.stringify(range), 'application/json')
  const isOpen = async (): Promise<boolean> =>
    ((await get(`/api/v1/dags/${name}/grid?limit=1`)) as { readonly backfill: unknown }).backfill !== null
  while (await isOpen()) await sleep(1_000)
}

async function measure(browser: Browser, { url, post }: Standalone, name: string) {
  const page = await browser.newPage({ viewport: { width: 1_600, height: 900 }, locale: 'en-GB' })
  page.setDefaultTimeout(120_000)
  const { link } = (await post('/api/v1/auth/session/links')) as { readonly link: string }
  await page.goto(`${url}/dags#link=${link}`)
  await page.getByRole('link', { name, exact: true }).waitFor()
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable')
  const threadMs = async (): Promise<number> => {
    const { metrics } = await session.send('Performance.getMetrics')
    return 1_000 * (metrics.find((metric) => metric.name === 'ThreadTime')?.value ?? Number.NaN)
  }
  const before = await threadMs()
  // The page clicks by itself, so no hover loads its code ahead, and the clock includes that download.
  const openMs = await page.evaluate<number>(`new Promise((done) => {
    const start = performance.now()
    Array.from(document.links).find((link) => link.textContent === '${name}').click()
    const look = () => document.querySelector('[role=gridcell] [data-state]') === null
      ? setTimeout(look, 5)
      : requestAnimationFrame(() => setTimeout(() => done(performance.now() - start)))
    look()
  })`)
  const mainThreadMs = (await threadMs()) - before
  const loadedRuns = Number(await page.getByRole('grid').getAttribute('aria-colcount')) - 1
  await page.close()
  return { openMs, mainThreadMs, loadedRuns }
}

export async function benchDagGrid(
  browser: Browser,
  platform: Standalone,
  rounds: number,
  sizes: readonly GridSize[] = gridSizes,
): Promise<void> {
  for (const size of sizes) {
    const name = `history-${size.operators}x${size.runs}`
    await fill(platform, name, size)
    const measured: Awaited<ReturnType<typeof measure>>[] = []
    while (measured.length < rounds) measured.push(await measure(browser, platform, name))
    const medianOf = (key: keyof (typeof measured)[number]): number =>
      Math.round(median(measured.map((each) => each[key])))
    const figures = {
      open_ms: medianOf('openMs'),
      main_thread_ms: medianOf('mainThreadMs'),
      loaded_runs: medianOf('loadedRuns'),
    }
    console.log(JSON.stringify({ bench: 'console-grid', ...size, ...figures, load: loadavg()[0] }))
    const verdict = figures.open_ms <= barMs ? 'held' : 'MISSED'
    console.error(
      `grid of ${size.operators} × ${size.runs}, open_ms: ${figures.open_ms}, at most ${barMs}: ${verdict}`,
    )
  }
}
