const root = globalThis.document?.querySelector<HTMLMetaElement>('meta[name="celeriac-root"]')?.content ?? ''

/** Empty, or such as `/celeriac`. The scheduler writes it into the page, so one build works at any path. */
export const basePath = root.replaceAll(/^\.|\/$/g, '')

/** Adds the base path to the address, which lacks it when the scheduler is reached without its proxy. */
export function enterBasePath(): void {
  const { pathname, search, hash } = window.location
  if (!`${pathname}/`.startsWith(`${basePath}/`))
    window.history.replaceState(null, '', basePath + pathname + search + hash)
}
