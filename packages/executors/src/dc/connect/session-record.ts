import type { JobFolder } from '@celeriac/artifacts'
import { randomUUID } from 'node:crypto'

/** All that another process needs to interrupt the work of an attempt on a Spark Connect server. */
export type Session = Readonly<{ session_id: string; tag: string }>

/** The sessions of this attempt and of the earlier ones of its operator task, the latest first. */
export async function recordedSessions(own: JobFolder): Promise<readonly Session[]> {
  const folders = await own.history()
  const texts = await Promise.all(folders.map((folder) => folder.read('sessions')))
  return [...texts.join('').matchAll(/^(\S+) (.+)$/gm)].map(([, id = '', tag = '']) => ({
    session_id: id,
    tag,
  }))
}

/** Stores a session before the server hears of it. Each execution needs a new id: the server refuses one that was released. */
export async function recordSession(folder: JobFolder, attemptId: string): Promise<Session> {
  const session = { session_id: randomUUID(), tag: attemptId }
  await folder.write(
    'sessions',
    `${session.session_id} ${session.tag}\n${(await folder.read('sessions')) ?? ''}`,
  )
  return session
}
