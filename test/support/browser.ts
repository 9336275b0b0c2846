/** The console in a real browser, signed in, with an eye on what must never happen there. */
import { needs } from '@celeriac/testkit'
import axe from 'axe-core'
import { chromium, type Browser, type BrowserContext, type Page } from 'playwright-core'
// @ts-expect-error a plain script
import { findChromium, findProgram } from '../../scripts/requirements.mjs'

export interface Look {
  readonly language?: 'en' | 'zh'
  readonly theme?: 'light' | 'dark'
  readonly width?: number
  readonly height?: number
}

export interface ConsoleOptions {
  readonly server: string
  readonly token: string
  readonly look?: Look
  /** Another name of the server's host, which only the browser knows. */
  readonly host?: string
  /** The pages that axe-core has scanned. If it is given, `findings` scans a page once, and after that only its dialogs. */
  readonly scanned?: Set<string>
}

/** Without these flags the browser looks for its maker's servers. */
const quiet = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

export function startBrowser(flags: readonly string[] = []): Promise<Browser> {
  needs('Chromium')
  // A whole browser also renders its own toolbars for every context, even when it is headless.
  const executablePath = (findProgram('chromium-headless-shell') ?? findChromium()) as string
  return chromium.launch({ executablePath, args: [...quiet, ...flags] })
}

export class Console {
  readonly server: string
  readonly context: BrowserContext
  readonly page: Page
  /** Errors of pages, of their console, violations of the policy, requests to other hosts. */
  readonly faults: string[] = []
  /** The end of the first address, which signs in. */
  #link: string
  readonly #scanned: Set<string> | undefined

  private constructor(
    server: string,
    context: BrowserContext,
    page: Page,
    link: string,
    scanned?: Set<string>,
  ) {
    this.#scanned = scanned
    this.#link = `#link=${link}`
    this.server = server
    this.context = context
    this.page = page
    this.#watch(page)
  }

  /** A browser of its own. Its first page signs in by a link, as `celeriac console` prints it. */
  static async open(
    browser: Browser,
    { server, token, look = {}, host, scanned }: ConsoleOptions,
  ): Promise<Console> {
    const { language = 'en', theme = 'light', width = 1_280, height = 800 } = look
    const context = await browser.newContext({
      viewport: { width, height },
      acceptDownloads: true,
      // A colour that is half-way through a transition would be a finding of axe-core.
      reducedMotion: 'reduce',
    })
    // As `expect.poll`: it only ends the wait for what never comes.
    context.setDefaultTimeout(120_000)
    const state = { language, theme, timeZone: 'UTC', letterKeys: true }
    await context.addInitScript(
      (text) =>
        localStorage.getItem('celeriac-preferences') ?? localStorage.setItem('celeriac-preferences', text),
      JSON.stringify({ state, version: 0 }),
    )
    const address = new URL(server)
    if (host !== undefined) address.hostname = host
    const answer = await fetch(`${server}/api/v1/auth/session/links`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
    })
    const { link } = (await answer.json()) as { link: string }
    return new Console(address.href.replace(/\/$/, ''), context, await context.newPage(), link, scanned)
  }

  async goto(path: string): Promise<Page> {
    await this.page.goto(this.server + path + this.#link)
    this.#link = ''
    await this.page.locator('main h1').first().waitFor()
    return this.page
  }

  /** Another tab of the same person. */
  async tab(path: string): Promise<Page> {
    const page = await this.context.newPage()
    this.#watch(page)
    await page.goto(this.server + path)
    return page
  }

  /** What is wrong with the page: findings of axe-core, sideways scrolling, and faults since the last time. */
  async findings(): Promise<readonly string[]> {
    const violations = (await this.#needsScan()) ? await this.#scan('document') : await this.#scanDialogs()
    const isTooWide = await this.page.evaluate<boolean>(
      `[document.documentElement, document.querySelector('main')].some((each) => each?.scrollWidth > each?.clientWidth)`,
    )
    const { pathname } = new URL(this.page.url())
    return [
      ...violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html.slice(0, 200)}`)),
      ...(isTooWide ? ['wider than the window'] : []),
      ...this.faults.splice(0),
    ].map((finding) => `${pathname}: ${finding}`)
  }

  close(): Promise<void> {
    return this.context.close()
  }

  async #needsScan(): Promise<boolean> {
    if (this.#scanned === undefined) return true
    // The sign-in form has no address of its own. Elsewhere, the second segment is the id of what the page shows.
    const isSignIn = (await this.page.getByRole('form', { name: 'Sign in' }).count()) > 0
    const name = isSignIn
      ? 'sign-in'
      : new URL(this.page.url()).pathname.replace(/^(\/[^/]+)\/[^/]+/, '$1/ID')
    const isNew = !this.#scanned.has(name)
    this.#scanned.add(name)
    return isNew
  }

  async #scanDialogs(): Promise<axe.Result[]> {
    const dialogs = `document.querySelectorAll('dialog[open], [role=dialog], [role=alertdialog]')`
    if (await this.page.evaluate<boolean>(`${dialogs}.length === 0`)) return []
    // axe-core rejects an empty scope, and the dialog may have closed by now.
    return this.#scan(`${dialogs}.length > 0 ? ${dialogs} : document`)
  }

  /** `scope` is an expression that the page evaluates. */
  async #scan(scope: string): Promise<axe.Result[]> {
    if (!(await this.page.evaluate<boolean>(`'axe' in window`))) await this.page.evaluate(axe.source)
    // Every rule runs, but describing and transferring the elements that pass would take longer than checking them.
    return this.page.evaluate<axe.Result[]>(
      `axe.run(${scope}, {
        runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'],
        resultTypes: ['violations'],
        selectors: false,
      }).then(({ violations }) => violations)`,
    )
  }

  #watch(page: Page): void {
    page.on('pageerror', (error) => this.faults.push(`error: ${error.message}`))
    page.on('console', (message) => {
      if (message.type() === 'error') this.faults.push(`console: ${message.text()}`)
    })
    page.on('request', (request) => {
      const { protocol, origin } = new URL(request.url())
      if (protocol.startsWith('http') && origin !== new URL(this.server).origin)
        this.faults.push(`request to ${request.url()}`)
    })
  }
}
