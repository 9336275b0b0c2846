import { JobFolder } from '@celeriac/artifacts'
import type { OperatorAttempt } from '@celeriac/core'
import { randomUUID } from 'node:crypto'

/** All that another process needs to interrupt the work of an attempt on a Spark Connect server. */
export type Session = Readonly<{ session_id: string; tag: string }>

/** The sessions of this attempt and of the earlier ones of its operator task, the latest first. */
export async function recordedSessions(attempt: OperatorAttempt): Promise<readonly Session[]> {
  const folders = (await folderOf(attempt)?.history()) ?? []
  const texts = await Promise.all(folders.map((folder) => folder.read('sessions')))
  return [...texts.join('').matchAll(/^(\S+) (.+)$/gm)].map(([, id = '', tag = '']) => ({
    session_id: id,
    tag,
  }))
}

/** Stores a session before the server hears of it. Each execution needs a new id: the server refuses one that was released. */
export async function recordSession(attempt: OperatorAttempt): Promise<Session> {
  const session = { session_id: randomUUID(), tag: attempt.attemptId }
  const folder = folderOf(attempt)
  await folder?.write(
    'sessions',
    `${session.session_id} ${session.tag}\n${(await folder.read('sessions')) ?? ''}`,
  )
  return session
}

/** Workers cannot write to an object store. There it is the server that ends the queries of a dead client. */
const folderOf = (attempt: OperatorAttempt): JobFolder | null =>
  attempt.outputPrefix.startsWith('file:') ? new JobFolder(attempt) : null
