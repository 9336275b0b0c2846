/** The console's own files: pages that say the same to everybody, and what they load. No token is needed for them. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { randomBytes } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { extname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'

/** Where the build leaves them: beside this package, in a checkout as in an installation. */
const builtFiles = resolve(import.meta.dirname, '../../../web/dist')

/** The first part of the addresses of its pages. Whatever else is asked for needs a token, so that nothing can be probed. */
export const consolePages = [
  'admin',
  'approvals',
  'compare',
  'connections',
  'dags',
  'datasets',
  'examples',
  'experiments',
  'iris',
  'models',
  'notifications',
  'pools',
  'predict',
  'profile',
  'queues',
  'runs',
  'schedules',
  'sign-in',
  'tasks',
  'train',
  'workers',
] as const

const types: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
}
/** Written into the page by the build, in place of a nonce. */
const noncePlaceholder = 'CELERIAC_CSP_NONCE'

/** What the page may do: run what this server sent, and talk to it. */
const policyWith = (nonce: string): string =>
  [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self' 'nonce-${nonce}'`,
    // Positions of a canvas are attributes of its elements; they cannot load anything.
    "style-src-attr 'unsafe-inline'",
    "img-src 'self' data: blob:",
    "font-src 'self'",
    "connect-src 'self'",
    "worker-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ')

interface StoredFile {
  readonly type: string
  readonly plain: Buffer
  readonly br: Buffer
  readonly gzip: Buffer
}

const compress = { br: promisify(brotliCompress), gzip: promisify(gzip) }

export class ConsoleFiles {
  readonly #basePath: string
  readonly #directory: string
  readonly #files = new Map<string, Promise<StoredFile>>()
  #names: Promise<ReadonlySet<string>> | null = null
  #page: Promise<string> | null = null

  constructor(basePath: string, directory = builtFiles) {
    this.#basePath = basePath
    this.#directory = directory
  }

  /** Answers a request for one of them; false: it is none. */
  async answer(request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    if (request.method !== 'GET' && request.method !== 'HEAD') return false
    const [path = '/'] = (request.url ?? '/').split('?')
    const isPage =
      path === '/' || consolePages.some((page) => path === `/${page}` || path.startsWith(`/${page}/`))
    if (isPage) return this.#sendPage(response, 200)
    this.#names ??= this.#list()
    const name = path.slice(1)
    // Only what the listing has: no path of a request ever becomes one of the disk.
    if (!(await this.#names).has(name)) return isStrayBrowser(request, path) && this.#sendPage(response, 404)
    let file = this.#files.get(name)
    if (file === undefined) this.#files.set(name, (file = this.#read(name)))
    send(request, response, await file, name.startsWith('assets/'))
    return true
  }

  async #sendPage(response: ServerResponse, status: number): Promise<boolean> {
    this.#page ??= readFile(join(this.#directory, 'index.html'), 'utf8')
    let page: string
    try {
      page = await this.#page
    } catch {
      // Not built: the next request looks again.
      this.#page = null
      return false
    }
    const nonce = randomBytes(16).toString('base64')
    response.writeHead(status, {
      'content-type': 'text/html; charset=utf-8',
      'content-security-policy': policyWith(nonce),
      'referrer-policy': 'same-origin',
      'x-content-type-options': 'nosniff',
      'cache-control': 'no-store',
    })
    // The build's URLs are relative, which would break on a page such as `/runs/1`.
    response.end(page.replaceAll(noncePlaceholder, nonce).replaceAll('="./', `="${this.#basePath}/`))
    return true
  }

  async #list(): Promise<ReadonlySet<string>> {
    const entries = await readdir(this.#directory, { recursive: true }).catch(() => [])
    return new Set(entries.filter((name) => types[extname(name)] !== undefined))
  }

  async #read(name: string): Promise<StoredFile> {
    const plain = await readFile(join(this.#directory, name))
    const [br, gzipped] = await Promise.all([
      compress.br(plain, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }),
      compress.gzip(plain),
    ])
    return { type: types[extname(name)] ?? 'application/octet-stream', plain, br, gzip: gzipped }
  }
}

/** A person who opens an unknown address gets the console's "not found" page. Programs still get JSON. */
const isStrayBrowser = ({ headers }: IncomingMessage, path: string): boolean =>
  headers.accept?.startsWith('text/html,application/xhtml+xml') === true &&
  !/^\/(?:api|v2)(?:\/|$)/.test(path)

function send(request: IncomingMessage, response: ServerResponse, file: StoredFile, isHashed: boolean): void {
  const accepted = String(request.headers['accept-encoding'] ?? '')
  const encoding = (['br', 'gzip'] as const).find((name) => accepted.includes(name))
  const body = encoding === undefined ? file.plain : file[encoding]
  response.writeHead(200, {
    'content-type': file.type,
    'content-length': body.length,
    'cache-control': isHashed ? 'public, max-age=31536000, immutable' : 'public, max-age=3600',
    'x-content-type-options': 'nosniff',
    vary: 'accept-encoding',
    ...(encoding === undefined ? {} : { 'content-encoding': encoding }),
  })
  response.end(request.method === 'HEAD' ? undefined : body)
}
