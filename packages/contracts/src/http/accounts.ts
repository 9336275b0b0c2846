import { actorKinds, roles, tokenKinds, tokenScopes } from '@celeriac/core'
import { z } from 'zod'
import {
  flagSchema,
  instantSchema,
  jsonObjectSchema,
  pageQuerySchema,
  pageSchema,
  textSchema,
} from './common.ts'
import { newModelParamsSchema } from './models.ts'
import { named } from './schema-registry.ts'
import { ownerField, privateField } from './teams.ts'

export const minPasswordLength = 10
export const maxPasswordLength = 256
/** A token that is made to be kept: a year at most, unless it is said never to expire. */
export const maxTokenDays = 366

const roleSchema = z.enum(roles)
const scopesSchema = z.array(z.enum(tokenScopes))

/** ASCII, so that names that look the same are the same. The case of letters does not count. */
export const usernameSchema = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._@+-]{0,63}$/, {
    message: 'expected 1 to 64 letters, digits and . _ @ + -, starting with a letter or digit',
  })
  .refine((name) => !z.guid().safeParse(name).success, { message: 'a name must not look like an id' })

const newPasswordSchema = z.string().min(minPasswordLength).max(maxPasswordLength)
/** Whether it is somebody's address only a letter to it would tell: no more than its parts is checked (RFC 5321 4.5.3.1). */
export const emailSchema = textSchema(254).regex(
  /^[^\s@]{1,64}@[^\s@.]+(\.[^\s@.]+)*$/,
  'expected an e-mail address: name@host',
)

const userFields = {
  username: usernameSchema,
  email: emailSchema.nullable().default(null),
  password: newPasswordSchema.describe('10 to 256 characters.'),
}

export const registerBodySchema = named('RegisterBody', z.strictObject(userFields))

export const loginBodySchema = named(
  'LoginBody',
  // No rules here: what cannot be a password is a wrong one.
  z.strictObject({ username: z.string().max(256), password: z.string().max(maxPasswordLength) }),
)

export const changePasswordBodySchema = named(
  'ChangePasswordBody',
  z
    .strictObject({
      current: z.string().max(maxPasswordLength),
      new: newPasswordSchema.describe('10 to 256 characters.'),
    })
    .refine((change) => change.new !== change.current, {
      path: ['new'],
      message: 'the new password is the same as the current one',
    }),
)

export const createUserBodySchema = named(
  'CreateUserBody',
  z.strictObject({ ...userFields, role: roleSchema.default('viewer') }),
)

export const patchUserBodySchema = named(
  'PatchUserBody',
  z
    .strictObject({
      email: emailSchema.nullable().optional(),
      role: roleSchema.optional(),
      disabled: z.boolean().optional().describe('True revokes all logins and tokens of the user.'),
      password: newPasswordSchema.optional().describe('Revokes all logins and tokens of the user.'),
    })
    .refine((change) => Object.values(change).some((value) => value !== undefined), {
      message: 'the request changes nothing',
    }),
)

export const userSchema = named(
  'User',
  z.object({
    id: z.string(),
    username: z.string(),
    email: z.string().nullable(),
    role: roleSchema,
    disabled: z.boolean(),
    sso: z.boolean().optional().describe('True if the user signs in through the identity provider.'),
    created_at: instantSchema,
  }),
)
export type UserView = z.output<typeof userSchema>
export const userPageSchema = pageSchema('UserPage', userSchema)

export const loginSchema = named(
  'Login',
  z.object({
    token: z.string().describe('Send it as `Authorization: Bearer …`. Shown only once.'),
    token_type: z.literal('bearer'),
    expires_at: instantSchema,
    user: userSchema,
  }),
)
export type LoginView = z.output<typeof loginSchema>

export const tokenSchema = named(
  'Token',
  z.object({
    id: z.string(),
    user_id: z.string().nullable().describe('Null if it was created with the configured admin token.'),
    kind: z.enum(tokenKinds).describe('session: a login; api: a long-lived API token.'),
    name: z.string(),
    prefix: z.string().describe('The first characters of the token, to identify it.'),
    role: roleSchema.describe("The token is limited to this role, and to its owner's role."),
    scopes: scopesSchema.describe(
      'read: what viewers can do; run: what editors can also do; admin: everything else.',
    ),
    models: z
      .array(z.string())
      .optional()
      .describe('Present for a prediction token, which has no scopes: the models that it may predict with.'),
    team: z.string().optional().describe('The team of an API token, unless that is the default team.'),
    created_at: instantSchema,
    expires_at: instantSchema.nullable(),
    last_used_at: instantSchema.nullable().describe('Accurate to about a minute.'),
    revoked_at: instantSchema.nullable(),
  }),
)
export type TokenView = z.output<typeof tokenSchema>
export const tokenPageSchema = pageSchema('TokenPage', tokenSchema)

export const createdTokenSchema = named(
  'CreatedToken',
  z.object({ secret: z.string().describe('The token itself. Shown only once.'), token: tokenSchema }),
)

export const createTokenBodySchema = named(
  'CreateTokenBody',
  z
    .strictObject({
      name: textSchema(100),
      models: z
        .array(newModelParamsSchema.shape.name.describe('Name of a model.'))
        .min(1)
        .max(100)
        .optional()
        .describe(
          'Makes a prediction token: it may only predict with these models, in any version or alias.',
        ),
      role: roleSchema.optional().describe("Default: the caller's."),
      scopes: scopesSchema
        .min(1)
        .max(tokenScopes.length)
        .optional()
        .describe('Default: `read` and `run`, as far as the caller has them.'),
      expires_in_days: z
        .number()
        .int()
        .min(1)
        .max(maxTokenDays)
        .nullable()
        .default(90)
        .describe('Null: it does not expire.'),
    })
    .refine(({ models, scopes, role = 'viewer' }) => !models || (!scopes && role === 'viewer'), {
      path: ['models'],
      message: 'a token with models may only predict; leave out the scopes and the role',
    }),
)

export const tokensQuerySchema = pageQuerySchema.extend({
  all: flagSchema.default(false).describe('True: list the tokens of all users (admin only).'),
})

export const callerSchema = named(
  'Caller',
  z.object({
    kind: z.enum(['configured', ...tokenKinds]).describe('configured: the admin token of the installation.'),
    user: userSchema.nullable(),
    role: roleSchema,
    scopes: scopesSchema.describe("The token's scopes that the caller's role allows."),
    token: tokenSchema.nullable(),
    teams: z
      .array(z.object({ team: z.string(), role: roleSchema, private: privateField }))
      .optional()
      .describe("The caller's role in each team that it may read. Present if there are several teams."),
  }),
)
export type CallerView = z.output<typeof callerSchema>

export const startSsoBodySchema = named(
  'StartSsoBody',
  z.strictObject({
    loopback_port: z
      .number()
      .int()
      .min(1_024)
      .max(65_535)
      .optional()
      .describe(
        "A port on 127.0.0.1 that receives the provider's response. Default: the console receives it.",
      ),
  }),
)

export const ssoStartSchema = named(
  'SsoStart',
  z.object({
    url: z.string().describe('Open it in a browser.'),
    flow: z.string().describe('The secret that finishes this sign-in.'),
  }),
)

export const ssoResponseSchema = named(
  'SsoResponse',
  z.strictObject({
    flow: z.string().max(100).describe('The secret from the start of this sign-in.'),
    query: z.string().max(16_384).describe('The query string that the provider sent to the redirect URI.'),
  }),
)
export type SsoResponse = z.output<typeof ssoResponseSchema>

/** A page must not hold a token: it gives one away once, or a password, and gets a cookie that scripts cannot read. */
export const createSessionBodySchema = named(
  'CreateSessionBody',
  z
    .strictObject({
      username: z.string().max(256).optional(),
      password: z.string().max(maxPasswordLength).optional(),
      token: z
        .string()
        .max(500)
        .optional()
        .describe('Any token of the platform, in place of name and password.'),
      link: z
        .string()
        .max(500)
        .optional()
        .describe('The code from a sign-in link that the server printed; it works once.'),
      sso: ssoResponseSchema.optional(),
    })
    .refine(
      ({ username, password, token, link, sso }) =>
        [token, link, sso].filter((way) => way !== undefined).length ===
        (username !== undefined && password !== undefined ? 0 : 1),
      { message: 'expected a name and password, a token, a link or an SSO response' },
    ),
)

export const sessionSchema = named(
  'Session',
  z.object({
    caller: callerSchema.nullable().describe('The signed-in user, or null.'),
    is_registration_open: z.boolean(),
    is_sso_on: z.boolean().optional().describe('Whether single sign-on is configured.'),
    is_password_login_on: z.boolean().optional().describe('Default: true.'),
    may_submit_code: z
      .boolean()
      .optional()
      .describe('Whether the signed-in user may add or change Python operators.'),
    version: z.string().describe("The platform's version."),
  }),
)
export type SessionView = z.output<typeof sessionSchema>

export const sessionLinkSchema = named(
  'SessionLink',
  z.object({
    link: z.string().describe('Open it as `/#link=…` on the same server; it signs in once.'),
    expires_at: instantSchema,
  }),
)

export const loggedOutSchema = named(
  'LoggedOut',
  z.object({ revoked: z.number().int().describe('Number of tokens revoked.') }),
)

export const auditEntrySchema = named(
  'AuditEntry',
  z.object({
    team: ownerField,
    id: z.string(),
    at: instantSchema,
    actor: z.object({
      kind: z.enum(actorKinds),
      user_id: z.string().nullable(),
      token_id: z.string().nullable(),
      name: z.string(),
    }),
    action: z.string().describe('`run.submit`, `user.update`, `auth.login` …'),
    outcome: z.enum(['ok', 'failed']),
    target: z.string().nullable().describe("Id or name of the action's target."),
    address: z.string().nullable().describe('Where the request came from.'),
    details: jsonObjectSchema,
  }),
)
export type AuditEntryView = z.output<typeof auditEntrySchema>
export const auditPageSchema = pageSchema('AuditPage', auditEntrySchema)
