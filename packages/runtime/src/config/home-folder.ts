import { homedir } from 'node:os'

/** The user's home. A user id without `HOME` and without an account, as in some containers, gets `/`, like in Docker. @internal */
export function findHomeFolder(): string {
  try {
    return homedir()
  } catch {
    return '/'
  }
}
