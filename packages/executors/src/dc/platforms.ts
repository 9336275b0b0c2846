import { isMapping } from '@celeriac/core'
import { platformNameSchema } from '@celeriac/dag/names'
import { z } from 'zod'

const text = z.string().trim().min(1)
const httpUrl = z.url({ protocol: /^https?$/, error: 'must be a URL that starts with http:// or https://' })
const token = text.regex(/^[!-~]+$/, { error: 'must be printable ASCII without spaces' }).optional()

/** The Spark properties that operators may set besides the tuning properties. */
const allowConf = z
  .array(
    text.regex(/^spark(\.[\w-]+)*\.([\w-]+|\*)$/, {
      error: 'must be the name of a Spark property, or a prefix such as spark.sql.cbo.*',
    }),
  )
  .optional()

const jobFields = {
  url: httpUrl,
  token,
  /** A PEM file on the worker with the authorities that may sign the platform's certificate. */
  ca_file: text.optional(),
  /** The interpreter on the machines of the cluster. */
  python: text.optional(),
  cores: z.int().min(1).optional(),
  memory_mib: z.int().min(1).optional(),
  env: z.record(z.string().regex(/^[A-Za-z_]\w*$/), z.string()).optional(),
}

const sparkFields = {
  ...jobFields,
  conf: z.record(text, z.union([z.string(), z.number(), z.boolean()]).transform(String)).optional(),
  allow_conf: allowConf,
  code_url: httpUrl.optional(),
  code_listen: text.optional(),
  /** False gives each operator an application of its own. */
  stages: z.boolean().optional(),
}

const platformSchema = z.discriminatedUnion(
  'kind',
  [
    z.strictObject({ kind: z.literal('ray'), ...jobFields, autoscaling: z.boolean().optional() }),
    z.strictObject({ kind: z.literal('spark'), ...sparkFields, web_url: httpUrl.optional() }),
    z.strictObject({
      kind: z.literal('livy'),
      ...sparkFields,
      queue: text.optional(),
      proxy_user: text.optional(),
    }),
    z.strictObject({
      kind: z.literal('spark-connect'),
      url: text.regex(/^sc:\/\/[^/]/, { error: 'must be a URL that starts with sc://' }),
      token,
      allow_conf: allowConf,
    }),
  ],
  { error: 'must be ray, spark, livy or spark-connect' },
)

/** A configured compute platform. It holds secrets: log its name and nothing else. */
export type Platform = Readonly<{ name: string } & z.output<typeof platformSchema>>
/** A platform that takes jobs through a driver. */
export type JobPlatform = Exclude<Platform, { kind: 'spark-connect' }>

/**
 * Platforms in the order in which they are given: an object by name, its JSON text, or `kind=url` pairs separated by
 * commas. No fault quotes a value.
 */
export const platformsSetting = (): z.ZodType<readonly Platform[]> =>
  z.unknown().transform((value, context) => {
    const entries = entriesOf(value)
    if (entries.length === 0)
      context.addIssue('must be kind=url, or JSON of the form {"name": {"kind": "ray", "url": "http://…"}}')
    if (new Set(entries.map(([name]) => name)).size < entries.length)
      context.addIssue('two platforms of one kind need names: give them as JSON')
    return entries.flatMap(([name, given], index) => {
      const named = platformNameSchema.safeParse(name)
      if (!named.success) {
        context.addIssue(`the name of platform ${index + 1} ${named.error.issues[0]?.message}`)
        return []
      }
      const parsed = platformSchema.safeParse({ kind: name, ...(isMapping(given) ? given : { url: given }) })
      if (parsed.success) return [{ name, ...parsed.data }]
      for (const { path, message } of parsed.error.issues)
        context.addIssue(`${[name, ...path].join('.')}: ${message}`)
      return []
    })
  })

function entriesOf(value: unknown): readonly (readonly [string, unknown])[] {
  if (typeof value !== 'string') return isMapping(value) ? Object.entries(value) : []
  if (/^\s*[\w-]+=/.test(value))
    return value.split(',').map((pair) => {
      const [kind = '', ...url] = pair.trim().split('=')
      return [kind, url.join('=')]
    })
  try {
    return entriesOf(JSON.parse(value))
  } catch {
    // The parser's message would quote the text, tokens included.
    return []
  }
}
