/** Reads every GET route of the OpenAPI document, which the scheduler generates from its route table. */
import { fetchPrepared, type ApiClient } from '../../support/api-client.ts'

interface Parameter {
  readonly name: string
  readonly in: string
  readonly schema: { readonly enum?: readonly string[] }
}

interface Operation {
  readonly parameters: readonly Parameter[]
  readonly 'x-least-role'?: string
  readonly responses: Readonly<Record<string, { readonly content?: object }>>
}

export interface Page {
  readonly route: string
  readonly url: string
  readonly status: number
  readonly text: string
  /** It is a success with a body, and no empty list. */
  readonly hasContent: boolean
}

export interface CrawlOptions {
  readonly viewer: ApiClient
  /** Reads the routes that are closed to viewers. */
  readonly admin: ApiClient
  /** Values for a path parameter, by the path in front of it, where that path has no list. */
  readonly known: Readonly<Record<string, readonly string[]>>
  /** Query strings for routes that need one. */
  readonly queries: Readonly<Record<string, string>>
}

export async function crawl(options: CrawlOptions): Promise<{ routes: string[]; pages: Page[] }> {
  const { viewer, admin, queries } = options
  const { paths } = await viewer.json<{ paths: Record<string, { get?: Operation }> }>(
    'GET',
    '/api/openapi.json',
  )
  const expand = createExpander(options)
  const routes = Object.entries(paths).flatMap(([route, { get }]) => (get ? [{ route, get }] : []))
  const pages: Page[] = []
  for (const { route, get } of routes) {
    const choices = get.parameters
      .filter((parameter) => parameter.in === 'query')
      .flatMap(({ name, schema }) => (schema.enum ?? []).map((value) => `${name}=${value}`))
    const urls = (await expand(route)).flatMap((path) =>
      ['', ...choices].map((choice) => `${path}?${[queries[route], choice].filter(Boolean).join('&')}`),
    )
    const reader = ['editor', 'admin'].includes(get['x-least-role'] ?? '') ? admin : viewer
    const readOn = async (): Promise<void> => {
      for (let url = urls.pop(); url !== undefined; url = urls.pop())
        pages.push({ route, url, ...(await read(reader, url, get)) })
    }
    await Promise.all([readOn(), readOn(), readOn(), readOn()])
  }
  return { routes: routes.map(({ route }) => route), pages }
}

/** Reads the same addresses as someone else. */
export async function readAgain(
  reader: ApiClient,
  pages: readonly Pick<Page, 'route' | 'url'>[],
): Promise<Page[]> {
  const unread = pages.values()
  const again: Page[] = []
  const readOn = async (): Promise<void> => {
    for (const page of unread) again.push({ ...page, ...(await read(reader, page.url, { responses: {} })) })
  }
  await Promise.all([readOn(), readOn(), readOn(), readOn()])
  return again
}

async function read(
  { url: server, token }: ApiClient,
  url: string,
  { responses }: Pick<Operation, 'responses'>,
) {
  const response = await fetchPrepared(server + url, {
    headers: { authorization: `Bearer ${token}` },
    redirect: 'manual',
  })
  const isStream = response.headers.get('content-type')?.startsWith('text/event-stream') === true
  let body = ''
  for await (const chunk of response.body ?? []) {
    body += Buffer.from(chunk).toString('latin1')
    // The stream of an open run has no end. Its first event is a snapshot.
    if (isStream && /^data: .*\n\n/m.test(body)) break
  }
  const isEmpty = body === '' ? responses[response.status]?.content !== undefined : isEmptyList(body)
  return {
    status: response.status,
    text: `${JSON.stringify([...response.headers])}\n${body}`,
    hasContent: response.status < 400 && !isEmpty,
  }
}

const isEmptyList = (body: string): boolean =>
  /^(\[\]|\{("\w+":\[\],)*"items":\[\]|\{"attempt":\d+,"lines":\[\])/.test(body)

type Listed = Readonly<Record<string, unknown>>

/** The values of a path parameter come from the list in front of it, so a new route needs no entry here. */
function createExpander({ admin, known }: CrawlOptions): (route: string) => Promise<string[]> {
  const lists = new Map<string, Promise<Listed[]>>()
  const list = (path: string, key = 'items'): Promise<Listed[]> => {
    const load = async (): Promise<Listed[]> => {
      const response = await admin.request('GET', path)
      const body = (await response.json()) as Record<string, Listed[]> | Listed[]
      return Array.isArray(body) ? body : (body[key] ?? [])
    }
    if (!lists.has(path)) lists.set(path, load())
    return lists.get(path)!
  }
  const valuesAfter = async (parent: string, name: string): Promise<readonly unknown[]> => {
    const given = Object.entries(known).find(([end]) => parent.endsWith(end))?.[1]
    if (given !== undefined) return given
    if (parent.endsWith('/operators')) {
      const operators = await list(parent.replace(/\/operators$/, ''), 'operators')
      const items = await Promise.all(operators.map(({ id }) => list(`${parent}/${String(id)}/items`)))
      return [...operators, ...items.flat()].map(({ id }) => id)
    }
    const items = await list(parent.startsWith('/api/v1/') ? `${parent}?limit=200` : `${parent}/`)
    return items
      .map((item) => item[name] ?? item['name'] ?? item['id'])
      .slice(0, parent.includes('iris') ? 1 : 200)
  }
  return async function expand(route): Promise<string[]> {
    const [, parent, name = '', rest] = /^(.*?)\/\{(\w+)\}(.*)$/.exec(route) ?? []
    if (parent === undefined) return [route]
    const values = new Set(
      (await valuesAfter(parent, name)).map((value) => encodeURIComponent(String(value))),
    )
    return (await Promise.all([...values].map((value) => expand(`${parent}/${value}${rest}`)))).flat()
  }
}
