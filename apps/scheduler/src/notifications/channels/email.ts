import { once } from 'node:events'
import { connect } from 'node:net'
import type { Notice } from '../notice.ts'
import type { Refusal } from '../outcome.ts'
import type { EmailTarget } from '../targets.ts'

interface SmtpFault {
  readonly code?: string | undefined
  readonly responseCode?: number | undefined
}

const causes: Readonly<Record<string, string>> = {
  EAUTH: 'the mail server refused the login',
  EENVELOPE: 'the mail server refused the sender or the recipients',
  EMESSAGE: 'the mail server refused the message',
  ETLS: 'the mail server did not start TLS; a relay without it needs "plaintext": true',
  ESOCKET: "the connection broke, or the mail server's certificate is not trusted",
}

export async function sendEmail(
  target: EmailTarget,
  notice: Notice,
  signal: AbortSignal,
): Promise<Refusal | null> {
  // Installations without e-mail do not pay for loading the library.
  const { createTransport } = await import('nodemailer')
  const server = serverOf(target)
  // The library limits each step but not the whole, so the socket is ours to close.
  const connection = connect({ host: server.host, port: server.port, signal }).on('error', () => {})
  try {
    await once(connection, 'connect')
    const { rejectedErrors = [] } = await createTransport({ connection, ...server }).sendMail({
      from: target.from,
      to: target.to,
      subject: `[celeriac] ${notice.subject}`,
      text: notice.text,
      messageId: `<${notice.id}@${/@([\w.-]+)>?$/.exec(target.from)?.[1] ?? 'celeriac.invalid'}>`,
      headers: { 'Auto-Submitted': 'auto-generated' },
    })
    return rejectedErrors.length === 0 ? null : partlyRefused(rejectedErrors)
  } catch (error) {
    const { code = '', responseCode } = error as SmtpFault
    const cause = causes[code]
    if (cause === undefined) throw error
    return { error: `${cause} (${responseCode ?? code})` }
  } finally {
    connection.destroy()
  }
}

function serverOf({ url, plaintext }: EmailTarget) {
  const { protocol, hostname, port, username, password } = new URL(url)
  const secure = protocol === 'smtps:'
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port) || (secure ? 465 : 587),
    secure,
    requireTLS: !plaintext,
    ignoreTLS: plaintext,
    ...(username !== '' && {
      auth: { user: decodeURIComponent(username), pass: decodeURIComponent(password) },
    }),
  }
}

/** Each retry reaches the other recipients again, so there is none for a mailbox that is refused for good. */
const partlyRefused = (faults: readonly SmtpFault[]): Refusal => ({
  error: `the mail server refused ${faults.length} of the recipients (${faults[0]?.responseCode}); the others got it`,
  isFinal: faults.every(({ responseCode = 0 }) => responseCode >= 500),
})
