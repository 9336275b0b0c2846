import { AppError } from '@celeriac/core'
import type { ConfigOf } from '@celeriac/runtime'
import { ssoCallbackPath } from './accounts/routes/sso.ts'
import type { OidcOptions } from './accounts/sso/oidc-provider.ts'
import { readTeamGroup, type ssoSettings } from './accounts/sso/settings.ts'
import { consolePages } from './api/console-files.ts'
import { routes } from './api/route-table.ts'
import type { schedulerConfigSchema } from './config.ts'

type Config = Pick<
  ConfigOf<typeof schedulerConfigSchema>,
  keyof typeof ssoSettings | 'basePath' | 'publicUrl' | 'passwordLogin' | 'registration'
>

/** The scheduler's public address, and the ways to sign in there. */
export interface FrontDoor {
  readonly basePath: string
  /** Includes the base path. */
  readonly publicUrl: string | null
  readonly oidc: OidcOptions | null
  readonly ssoTokenMs: number
  readonly isPasswordLoginOn: boolean
}

/** Checks the settings that depend on each other. Throws CONFIG_INVALID. */
export function resolveFrontDoor(config: Config): FrontDoor {
  const basePath = config.basePath ?? ''
  checkBasePath(basePath)
  if (!config.passwordLogin && config.registration === 'open')
    throw invalid('CELERIAC_REGISTRATION', 'cannot be open while CELERIAC_PASSWORD_LOGIN is false')
  const publicUrl = resolvePublicUrl(config, basePath)
  return {
    basePath,
    publicUrl,
    oidc: resolveOidc(config, publicUrl),
    ssoTokenMs: config.oidcTokenDays * 86_400_000,
    isPasswordLoginOn: config.passwordLogin,
  }
}

/** Requests arrive with or without the base path, so it must not look like the start of another path. */
function checkBasePath(basePath: string): void {
  const first = basePath.split('/')[1]
  const taken = [...consolePages, 'assets', 'icon.svg', ...routes.map(({ path }) => path.split('/')[1])]
  if (first !== undefined && taken.includes(first))
    throw invalid(
      'CELERIAC_BASE_PATH',
      `cannot start with /${first}, which Celeriac uses; choose another path`,
    )
}

function resolvePublicUrl({ publicUrl, oidcIssuer }: Config, basePath: string): string | null {
  if (publicUrl === null || (basePath === '' && oidcIssuer === null)) return publicUrl
  const { origin, pathname } = new URL(publicUrl)
  const path = pathname.replace(/\/$/, '')
  if (path !== '' && path !== basePath)
    throw invalid('CELERIAC_PUBLIC_URL', `has the path ${path}; set CELERIAC_BASE_PATH to the same path`)
  return origin + basePath
}

function resolveOidc(config: Config, publicUrl: string | null): OidcOptions | null {
  const { oidcIssuer: issuer, oidcClientId: clientId } = config
  if (issuer === null && clientId === null) return null
  if (issuer === null) throw invalid('CELERIAC_OIDC_ISSUER', 'is required with CELERIAC_OIDC_CLIENT_ID')
  if (clientId === null) throw invalid('CELERIAC_OIDC_CLIENT_ID', 'is required with CELERIAC_OIDC_ISSUER')
  if (publicUrl === null)
    throw invalid('CELERIAC_PUBLIC_URL', 'is required for single sign-on; set it to the URL of the console')
  const teamGroups = config.oidcTeamGroups.flatMap((entry) => readTeamGroup(entry) ?? [])
  const groups = {
    admin: config.oidcAdminGroups,
    editor: config.oidcEditorGroups,
    viewer: [...config.oidcViewerGroups, ...teamGroups.map(({ group }) => group)],
  }
  const emails = {
    admin: config.oidcAdminEmails,
    editor: config.oidcEditorEmails,
    viewer: config.oidcViewerEmails,
  }
  if ([...Object.values(groups), ...Object.values(emails)].flat().length === 0)
    throw invalid(
      'CELERIAC_OIDC_ADMIN_GROUPS',
      'is empty, as are CELERIAC_OIDC_EDITOR_GROUPS and CELERIAC_OIDC_VIEWER_GROUPS, so nobody could sign in; name at least one group, or an address in CELERIAC_OIDC_ADMIN_EMAILS',
    )
  return {
    issuer,
    clientId,
    clientSecret: config.oidcClientSecret,
    clientAuth: config.oidcClientAuth,
    redirectUri: publicUrl + ssoCallbackPath,
    scopes: config.oidcScopes,
    usernameClaim: config.oidcUsernameClaim,
    groupsClaim: config.oidcGroupsClaim,
    groups,
    emails,
    ...(teamGroups.length > 0 && { teamGroups }),
    hostedDomains: config.oidcHostedDomains.map((domain) => domain.toLowerCase()),
    trustsEmail: config.oidcTrustEmail,
  }
}

const invalid = (setting: string, message: string): AppError =>
  new AppError('CONFIG_INVALID', `${setting} cannot be used`, {
    details: { problems: [{ setting, source: setting, message }] },
  })
