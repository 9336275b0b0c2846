import { defaultTeam, isRole, teamNamePattern } from '@celeriac/core'
import {
  booleanSetting,
  choiceSetting,
  integerSetting,
  listSetting,
  optionalSetting,
  setting,
  textSetting,
  urlSetting,
} from '@celeriac/runtime'
import { isSafeForSecrets } from '../../http/outbound.ts'
import type { TeamGroup } from './claims.ts'

export const defaultSsoTokenDays = 7

const clientAuthMethods = ['client_secret_basic', 'client_secret_post'] as const
export type ClientAuthMethod = (typeof clientAuthMethods)[number]

const groupsSetting = (role: string) =>
  setting({
    type: listSetting(),
    env: `CELERIAC_OIDC_${role.toUpperCase()}_GROUPS`,
    default: [],
    description: `Groups whose members get the role ${role}, separated by commas; \`*\` = everyone whom the provider signs in. Default: none.`,
  })

const emailsSetting = (role: string) =>
  setting({
    type: listSetting().refine((emails) => emails.every((email) => /^[^\s@*]+@[^\s@*]+$/.test(email)), {
      error: 'must be whole e-mail addresses, without patterns',
    }),
    env: `CELERIAC_OIDC_${role.toUpperCase()}_EMAILS`,
    default: [],
    description: `E-mail addresses that get the role ${role} if the provider has verified them, separated by commas. Default: none.`,
  })

/** The group comes last, because its name may contain colons. */
export function readTeamGroup(entry: string): TeamGroup | null {
  const [, team = '', role = '', group = ''] = /^([^:]+):([^:]+):(.+)$/.exec(entry) ?? []
  return teamNamePattern.test(team) && team !== defaultTeam && isRole(role) && group !== '*'
    ? { team, role, group }
    : null
}

export const ssoSettings = {
  oidcIssuer: optionalSetting({
    type: urlSetting(['https', 'http']).refine(isSafeForSecrets, {
      error: 'must start with https://, unless the provider is on this machine, and have no login or query',
    }),
    env: 'CELERIAC_OIDC_ISSUER',
    description:
      'Issuer URL of an OpenID Connect provider. Turns single sign-on on, and needs `CELERIAC_PUBLIC_URL`; default: off.',
  }),
  oidcClientId: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_OIDC_CLIENT_ID',
    description: "Celeriac's client id at the OpenID Connect provider.",
  }),
  oidcClientSecret: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_OIDC_CLIENT_SECRET',
    secret: true,
    description:
      "Celeriac's client secret at the OpenID Connect provider; default: none, for a public client.",
  }),
  oidcClientAuth: optionalSetting({
    type: choiceSetting(clientAuthMethods),
    env: 'CELERIAC_OIDC_CLIENT_AUTH',
    description:
      'How the client secret is sent: `client_secret_basic` or `client_secret_post`; default: the latter if the provider lists it.',
  }),
  oidcScopes: setting({
    type: listSetting(),
    env: 'CELERIAC_OIDC_SCOPES',
    default: ['openid', 'profile', 'email'],
    description: 'Scopes to request, separated by commas. Some providers need `groups` as well.',
  }),
  oidcUsernameClaim: setting({
    type: textSetting(),
    env: 'CELERIAC_OIDC_USERNAME_CLAIM',
    default: 'preferred_username',
    description: 'The claim that names a new account. If it is missing, `email` or `sub` is used.',
  }),
  oidcGroupsClaim: setting({
    type: textSetting(),
    env: 'CELERIAC_OIDC_GROUPS_CLAIM',
    default: 'groups',
    description:
      'The claim of the ID token or userinfo that lists the groups. Dots reach nested claims, as in `realm_access.roles`.',
  }),
  oidcAdminGroups: groupsSetting('admin'),
  oidcEditorGroups: groupsSetting('editor'),
  oidcViewerGroups: groupsSetting('viewer'),
  oidcTeamGroups: setting({
    type: listSetting().refine((entries) => entries.every(readTeamGroup), {
      error:
        'must list TEAM:ROLE:GROUP, such as risk:editor:risk-analysts, without the team default or the group *',
    }),
    env: 'CELERIAC_OIDC_TEAM_GROUPS',
    default: [],
    description:
      'Groups whose members get a role in a team, as `TEAM:ROLE:GROUP`, separated by commas. Elsewhere they are at least viewers. Default: none.',
  }),
  oidcAdminEmails: emailsSetting('admin'),
  oidcEditorEmails: emailsSetting('editor'),
  oidcViewerEmails: emailsSetting('viewer'),
  oidcHostedDomains: setting({
    type: listSetting(),
    env: 'CELERIAC_OIDC_HOSTED_DOMAINS',
    default: [],
    description:
      'Google Workspace domains whose accounts may sign in (the claim `hd`), separated by commas. Default: no such rule.',
  }),
  oidcTrustEmail: setting({
    type: booleanSetting(),
    env: 'CELERIAC_OIDC_TRUST_EMAIL',
    default: false,
    description:
      '`true`: an address gives a role even if the provider sends no `email_verified`. Use it only if people cannot choose their addresses.',
  }),
  oidcTokenDays: setting({
    type: integerSetting({ min: 1, max: 366 }),
    env: 'CELERIAC_OIDC_TOKEN_DAYS',
    default: defaultSsoTokenDays,
    description:
      "Days for which an SSO user's API tokens work after that user's last sign-in. The next sign-in reactivates them.",
  }),
} as const
