/**
 * Addresses that sign somebody in once: `celeriac console` and the embedded platform print them, so that nobody copies a
 * token. A link bears the id that its session will have: the second use of it finds that id taken, on every scheduler.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { z } from 'zod'

/** Long enough to change windows, too short to be found in a history. */
export const linkMs = 10 * 60_000

export const grantSchema = z.strictObject({
  /** Of the token that the link is good for. */
  id: z.guid(),
  /** Null: whoever has the configured admin token. */
  owner: z.strictObject({ userId: z.guid(), credentialVersion: z.number().int() }).nullable(),
  expiresAt: z.number(),
})
export type LinkGrant = z.output<typeof grantSchema>

export class ConsoleLinks {
  readonly #key: Buffer

  /** @param secret that all schedulers of an installation share: the configured admin token */
  constructor(secret: string) {
    this.#key = createHmac('sha256', secret).update('celeriac console links').digest()
  }

  write(grant: LinkGrant): string {
    const content = Buffer.from(JSON.stringify(grant)).toString('base64url')
    return `${content}.${this.#sign(content).toString('base64url')}`
  }

  /** Null: not made by this installation, or too old. */
  read(link: string, now: number): LinkGrant | null {
    const [content = '', signature = ''] = link.split('.')
    const expected = this.#sign(content)
    const given = Buffer.from(signature, 'base64url')
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) return null
    const grant = grantSchema.parse(JSON.parse(Buffer.from(content, 'base64url').toString()))
    return grant.expiresAt > now ? grant : null
  }

  #sign(content: string): Buffer {
    return createHmac('sha256', this.#key).update(content).digest()
  }
}
