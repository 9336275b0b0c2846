/** Single sign-on leaves the page. Its secret and the address to return to wait in this tab's session storage. */
import { basePath } from '../../api/base-path.ts'
import { api } from '../../api/client.ts'

interface Started {
  readonly flow: string
  /** Always from this tab's address bar, so no link can send a user to another site after signing in. */
  readonly returnTo: string
}

const storageKey = `celeriac-sso${basePath}`
let failure: unknown = null

/** The reason why the sign-in that led to this page failed, or null. */
export const ssoFailure = (): unknown => failure

export async function startSso(): Promise<void> {
  const { url, flow } = await api.startSso({})
  const started: Started = { flow, returnTo: window.location.href }
  sessionStorage.setItem(storageKey, JSON.stringify(started))
  window.location.assign(url)
}

/** Opens a session if the address holds a response of the identity provider. Never rejects. */
export async function finishSso(): Promise<void> {
  const query = new URLSearchParams(window.location.hash.slice(1)).get('sso')
  if (query === null) return
  try {
    const started = JSON.parse(sessionStorage.getItem(storageKey) ?? 'null') as Started | null
    sessionStorage.removeItem(storageKey)
    window.history.replaceState(null, '', started?.returnTo ?? `${basePath}/`)
    // The server explains that a response without its flow belongs to another sign-in.
    await api.openSession({ sso: { flow: started?.flow ?? '', query } })
  } catch (error) {
    failure = error
  }
}
