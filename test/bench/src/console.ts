/**
 * The console benchmark: `npm run bench console [-- options]`. The processor time that Chromium's renderer needs to
 * open a large DAG in the editor, and for each step of a pan, seen whole and at a scale of 1; and the time to open
 * the grid of a DAG's runs and the list of tasks. JSON lines on standard output, bars on standard error.
 *
 *   --only editor,grid,tasks,tables
 *   --rows 5000000         of the table that is sorted and exported, which needs RabbitMQ and PostgreSQL
 *   --calls 1000000        rows of the task history, which needs PostgreSQL
 *   --operators 100,5000   sizes of the DAG
 *   --rounds 3             each in a new browser profile; the figures are medians
 *   --steps 100            of each pan
 */
import { loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import { chromium, type Browser, type CDPSession, type Page } from 'playwright-core'
import { z } from 'zod'
import { benchDagGrid } from './console/dag-grid.ts'
import { gridDocument } from './console/grid-document.ts'
import { benchTables } from './console/tables.ts'
import { benchTaskList } from './console/task-list.ts'
import { withStandalone, type Standalone } from './standalone.ts'
import { median } from './tasks/report.ts'

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: 'editor,grid,tasks,tables' },
    rows: { type: 'string', default: '5000000' },
    calls: { type: 'string', default: '1000000' },
    operators: { type: 'string', default: '100,5000' },
    rounds: { type: 'string', default: '3' },
    steps: { type: 'string', default: '100' },
  },
})
const count = z.coerce.number().int().positive()
const parts = z.array(z.enum(['editor', 'grid', 'tasks', 'tables'])).parse(values.only.split(','))
const sizes = values.operators.split(',').map((size) => count.parse(size))
const [rounds, steps] = [count.parse(values.rounds), count.parse(values.steps)]

/** Milliseconds. `open_all_threads_ms` includes the worker that reads the document, and drawing without a graphics card. */
const bars = { open_main_thread_ms: 1_000, open_all_threads_ms: 1_000, pan_whole_ms: 12, pan_near_ms: 12 }
type Figures = Record<keyof typeof bars, number>

async function processorMs(session: CDPSession, work: () => Promise<void>) {
  const before = (await session.send('Performance.getMetrics')).metrics
  await work()
  const after = (await session.send('Performance.getMetrics')).metrics
  const msOf = (metrics: typeof before, wanted: string): number =>
    1_000 * (metrics.find(({ name }) => name === wanted)?.value ?? Number.NaN)
  const spent = (name: string): number => msOf(after, name) - msOf(before, name)
  return { main: spent('ThreadTime'), all: spent('ProcessTime') }
}

const drawn = (page: Page): Promise<void> =>
  page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))')

async function panStepMs(page: Page, session: CDPSession): Promise<number> {
  const place = () => page.locator('.react-flow__viewport').getAttribute('style')
  const before = await place()
  // The middle button pans wherever it is pressed, also on an operator.
  await page.mouse.move(900, 600)
  await page.mouse.down({ button: 'middle' })
  const { main } = await processorMs(session, async () => {
    for (let step = 1; step <= steps; step += 1)
      await page.mouse.move(900 - (800 * step) / steps, 600 - (400 * step) / steps)
    await drawn(page)
  })
  await page.mouse.up({ button: 'middle' })
  if ((await place()) === before) throw new Error('the pan did not move the view')
  return main / steps
}

async function measure(browser: Browser, { url, post }: Standalone, operators: number): Promise<Figures> {
  const page = await browser.newPage({
    viewport: { width: 1_600, height: 900 },
    locale: 'en-GB',
    reducedMotion: 'reduce',
  })
  page.setDefaultTimeout(120_000)
  const { link } = (await post('/api/v1/auth/session/links')) as { readonly link: string }
  await page.goto(`${url}/dags#link=${link}`)
  const dag = page.getByRole('link', { name: `Edit grid-${operators}`, exact: true })
  await dag.waitFor()
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable')
  const validated = page.waitForResponse('**/dags/validate')
  const opened = await processorMs(session, async () => {
    await dag.click()
    // Locators look only twice a second after a while, and the work of that time would be counted.
    await page.evaluate(`new Promise(function look(done) {
      if (document.querySelector('[data-canvas] canvas, .react-flow__node') === null) setTimeout(look, 20, done)
      else done()
    })`)
    await drawn(page)
  })
  await validated
  await page.keyboard.press('f')
  await drawn(page)
  const whole = await panStepMs(page, session)
  await page.keyboard.press('f')
  await drawn(page)
  await page.keyboard.press('0')
  await page.locator('.react-flow__viewport[style*="scale(1)"] .react-flow__node').first().waitFor()
  const near = await panStepMs(page, session)
  await page.close()
  return {
    open_main_thread_ms: opened.main,
    open_all_threads_ms: opened.all,
    pan_whole_ms: whole,
    pan_near_ms: near,
  }
}

function report(operators: number, measured: readonly Figures[]): void {
  const medians = (Object.keys(bars) as (keyof Figures)[]).map((name) => {
    const samples = measured.map((figures) => figures[name])
    return [name, Number(median(samples).toFixed(1))] as const
  })
  console.log(
    JSON.stringify({ bench: 'console', operators, ...Object.fromEntries(medians), load: loadavg()[0] }),
  )
  for (const [name, ms] of medians)
    console.error(
      `${operators} operators, ${name}: ${ms}, at most ${bars[name]}: ${ms <= bars[name] ? 'held' : 'MISSED'}`,
    )
}

async function benchPages(platform: Standalone): Promise<void> {
  const browser = await chromium.launch({
    executablePath: process.env['BENCH_CHROMIUM'] ?? '',
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  })
  try {
    for (const operators of parts.includes('editor') ? sizes : []) {
      await platform.post('/api/v1/dags', gridDocument(operators))
      const measured: Figures[] = []
      while (measured.length < rounds) measured.push(await measure(browser, platform, operators))
      report(operators, measured)
    }
    if (parts.includes('grid')) await benchDagGrid(browser, platform, rounds)
    if (parts.includes('tasks')) await benchTaskList(browser, rounds, count.parse(values.calls))
  } finally {
    await browser.close()
  }
}

if (parts.some((part) => part !== 'tables')) await withStandalone(benchPages)
if (parts.includes('tables')) await benchTables(count.parse(values.rows), rounds)
