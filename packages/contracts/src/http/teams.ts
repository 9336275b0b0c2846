import { ownedKinds, roles, teamNamePattern, teamNameRule } from '@celeriac/core'
import { z } from 'zod'
import { pageQuerySchema, textSchema } from './common.ts'
import { named } from './schema-registry.ts'

/** Limits a request to one of the caller's teams, which then owns what the request creates. */
export const teamHeader = 'x-celeriac-team'

export const teamNameSchema = z.string().regex(teamNamePattern, `the name of a team has ${teamNameRule}`)

export const ownerField = z
  .string()
  .optional()
  .describe('The team that owns it. Present if there are several teams.')
export const teamFilter = teamNameSchema.optional().describe('Only those that this team owns.')
export const teamPageQuerySchema = pageQuerySchema.extend({ team: teamFilter })

export const privateField = z.boolean().optional().describe('True if only its members can read its data.')

export const teamBodySchema = named(
  'TeamBody',
  z.strictObject({
    private: privateField.describe('Whether only members can read its data. Default: no change.'),
  }),
)

export const teamSchema = named(
  'Team',
  z.object({
    name: z.string(),
    private: privateField,
    members: z
      .array(
        z.object({
          username: z.string(),
          role: z.enum(roles),
          sso: z.boolean().describe('True if a group at the identity provider gave the role.'),
        }),
      )
      .optional()
      .describe("Only admins get it. The default team has none, because each user's own role applies there."),
  }),
)
export type TeamView = z.output<typeof teamSchema>
export const teamListSchema = named('TeamList', z.object({ items: z.array(teamSchema) }))

export const teamMemberBodySchema = named('TeamMemberBody', z.strictObject({ role: z.enum(roles) }))
export const teamMemberSchema = named(
  'TeamMember',
  z.object({
    team: z.string(),
    username: z.string(),
    role: z.enum(roles).nullable().describe('Null once it is revoked.'),
  }),
)

const ownedSchema = z.strictObject({
  kind: z.enum(ownedKinds),
  name: textSchema(255).describe('For a data set, its id.'),
})

export const teamMoveBodySchema = named(
  'TeamMoveBody',
  z.strictObject({ objects: z.array(ownedSchema).min(1).max(1_000) }),
)
export const teamMoveSchema = named(
  'TeamMove',
  z.object({
    team: z.string(),
    moved: z.array(z.object({ ...ownedSchema.shape, from: z.string() })),
    warnings: z.array(z.string()).describe('What a moved DAG needs, and another team still owns.'),
  }),
)
export type TeamMoveView = z.output<typeof teamMoveSchema>
