/** The time to open the Tasks page over a large history, for common filters and for those that scan all of it. */
import { migrate } from '@celeriac/store'
import { randomBytes } from 'node:crypto'
import { loadavg } from 'node:os'
import pg from 'pg'
import type { Browser } from 'playwright-core'
import { withStandalone, type Standalone } from '../standalone.ts'
import { median } from '../tasks/report.ts'

const serverUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
const barMs = 1_000

/** Six days of 20 tasks on 4 queues and 10 workers. One call in 53 failed. */
async function seedCalls(databaseUrl: string, calls: number): Promise<void> {
  const client = new pg.Client({ connectionString: databaseUrl, options: '-c search_path=celeriac,public' })
  await client.connect()
  try {
    await client.query(
      `insert into task_calls
        (task_id, changed_at, state, has_ended, name, queue, worker, runtime_ms, wait_ms, error_type, error_text, reports)
      select md5(n::text)::uuid::text, at, state, true, name, queue, worker, runtime, n % 40,
        error ->> 'type', lower((error ->> 'type') || ': ' || (error ->> 'message')),
        json_strip_nulls(json_build_array(json_build_object(
          'source', 'record', 'attempt', 0, 'state', state, 'at', floor(extract(epoch from at) * 1000),
          'name', name, 'queue', queue, 'worker', worker, 'runtimeMs', runtime, 'error', error,
          'args', '(' || n || ',)', 'kwargs', '{''currency'': ''EUR''}'
        )))::text
      from generate_series($1::int, 1, -1) n, lateral (
        select now() - n * interval '6 days' / $1::int as at, 'shop.task_' || n % 20 as name, 'queue-' || n % 4 as queue,
          'celery@web-' || n % 10 as worker, (1 + n % 20) * (5 + n % 97) as runtime,
          case when n % 53 = 0 then 'failed' else 'succeeded' end as state,
          case when n % 53 = 0 then '{"type":"ConnectionError","message":"the provider is unreachable"}'::json end as error
      ) call`,
      [calls],
    )
    // Autovacuum does this in production. Searches read only the index where pages are marked all-visible.
    await client.query('vacuum analyze task_calls')
  } finally {
    await client.end()
  }
}

/** The filters that match nothing are the worst case. */
const filters = {
  all: { query: '', hasRows: true },
  failed: { query: 'state=failed,rejected&retried=false', hasRows: true },
  search: { query: 'search=task_7&age=24h', hasRows: true },
  state_without_match: { query: 'state=waiting,running', hasRows: false },
  pair_without_match: { query: 'queue=queue-0&worker=celery@web-1', hasRows: false },
  search_without_match: { query: 'search=nowhere', hasRows: false },
}

/**
 * Returns milliseconds from the start of the navigation until the list is drawn, by filter. The console's files are in the
 * browser's cache, and nothing else is.
 */
async function measure(browser: Browser, { url, post }: Standalone): Promise<Record<string, number>> {
  const page = await browser.newPage({ viewport: { width: 1_600, height: 900 }, locale: 'en-GB' })
  page.setDefaultTimeout(120_000)
  const { link } = (await post('/api/v1/auth/session/links')) as { readonly link: string }
  await page.goto(`${url}/tasks#link=${link}`)
  await page.locator('main tbody tr').first().waitFor()
  const figures: Record<string, number> = {}
  for (const [name, { query, hasRows }] of Object.entries(filters)) {
    await page.goto(`${url}/tasks?${query}`, { waitUntil: 'commit' })
    figures[`open_${name}_ms`] = await page.evaluate<number>(`new Promise(function look(done, fail) {
      if (document.querySelector('main [role=alert]')) fail(new Error('the list shows an error'))
      else if (document.querySelector('main [data-status]') === null) setTimeout(look, 10, done, fail)
      else requestAnimationFrame(() => setTimeout(() => done(performance.now())))
    })`)
    if ((await page.locator('main tbody tr').count()) > 0 !== hasRows)
      throw new Error(`the filter ${name} shows the wrong calls`)
  }
  await page.close()
  return figures
}

/** Runs a platform of its own, on a new PostgreSQL database. */
export async function benchTaskList(browser: Browser, rounds: number, calls = 1_000_000): Promise<void> {
  const url = new URL(`/celeriac_bench_${randomBytes(4).toString('hex')}`, serverUrl)
  const admin = new pg.Client({ connectionString: serverUrl })
  await admin.connect()
  await admin.query(`CREATE DATABASE ${url.pathname.slice(1)}`)
  const measured: Record<string, number>[] = []
  try {
    await migrate({ url: url.href })
    await seedCalls(url.href, calls)
    const work = async (platform: Standalone): Promise<void> => {
      while (measured.length < rounds) measured.push(await measure(browser, platform))
    }
    await withStandalone(work, undefined, { CELERIAC_DATABASE_URL: url.href })
  } finally {
    await admin.query(`DROP DATABASE ${url.pathname.slice(1)} WITH (FORCE)`)
    await admin.end()
  }
  const medians = Object.keys(measured[0] ?? {}).map((name) => {
    const samples = measured.map((figures) => figures[name] ?? Number.NaN)
    return [name, Math.round(median(samples))] as const
  })
  console.log(
    JSON.stringify({ bench: 'console-tasks', calls, ...Object.fromEntries(medians), load: loadavg()[0] }),
  )
  for (const [name, ms] of medians)
    console.error(`${calls} calls, ${name}: ${ms}, at most ${barMs}: ${ms <= barMs ? 'held' : 'MISSED'}`)
}
