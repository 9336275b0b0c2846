import {
  integerSetting,
  listSetting,
  optionalSetting,
  setting,
  textSetting,
  urlSetting,
} from '@celeriac/runtime'

export const defaultSsoTokenDays = 7

/** Plain HTTP would expose the client secret and tokens, unless the provider is on this machine. */
const isSafeIssuer = (issuer: string): boolean =>
  /^(https:\/\/[^@?#]+|http:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?(\/[^?#]*)?)$/i.test(issuer)

const groupsSetting = (role: string) =>
  setting({
    type: listSetting(),
    env: `CELERIAC_OIDC_${role.toUpperCase()}_GROUPS`,
    default: [],
    description: `Groups whose members get the role ${role}, separated by commas; \`*\` = everyone whom the provider signs in. Default: none.`,
  })

export const ssoSettings = {
  oidcIssuer: optionalSetting({
    type: urlSetting(['https', 'http']).refine(isSafeIssuer, {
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
  oidcTokenDays: setting({
    type: integerSetting({ min: 1, max: 366 }),
    env: 'CELERIAC_OIDC_TOKEN_DAYS',
    default: defaultSsoTokenDays,
    description:
      "Days for which an SSO user's API tokens work after that user's last sign-in. The next sign-in reactivates them.",
  }),
} as const
