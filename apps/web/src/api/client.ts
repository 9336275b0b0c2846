import { createClient } from '@celeriac/client'
import { basePath } from './base-path.ts'

export { ApiError, requests } from '@celeriac/client'

/** Told when the server no longer knows who asks. */
let onSignedOut: () => void = () => undefined
export const whenSignedOut = (listener: () => void): void => {
  onSignedOut = listener
}

let actingTeam: string | undefined
/** Limits all later writes to this team. */
export const actForTeam = (team: string | undefined): void => {
  actingTeam = team
}

export const api = createClient({
  server: basePath,
  session: true,
  get team() {
    return actingTeam
  },
  timeoutMs: null,
  idleTimeoutMs: null,
  async fetch(url, init) {
    const response = await fetch(url, init)
    if (response.status === 401 && !url.startsWith(`${basePath}/api/v1/auth/`)) onSignedOut()
    return response
  },
})
