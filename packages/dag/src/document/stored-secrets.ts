/** Secrets that are written into a document. They are only warnings, because the search can be wrong. */
import { hideStoredSecrets, notASecret } from '@celeriac/core'
import type { ProblemList } from './problems/problem-list.ts'
import { offsetOf, type YamlNode } from './yaml/yaml-tree.ts'

const mostWarnings = 10

export const storedSecretAdvice =
  'it is stored with the DAG, where every editor can read it; set CELERIAC_CONNECTION_<NAME> on the workers and name that connection instead, or add `# celeriac: not a secret` to the line'

/** Returns whether a secret counts, which it does not if its line of the source dismisses it. */
export function readDismissals(source: string): (secret: string) => boolean {
  const lines = notASecret.test(source) ? source.split('\n').filter((line) => notASecret.test(line)) : []
  const dismissed = lines.join('\n').slice(0, 20_000)
  return (secret) => !dismissed.includes(secret)
}

export function warnOfSecrets(source: string, root: YamlNode, problems: ProblemList): void {
  const counts = readDismissals(source)
  let room = mostWarnings
  hideStoredSecrets(root.value, {
    onSecret(secret, path) {
      if (room === 0 || !counts(secret)) return false
      room -= 1
      const start = offsetOf(root, path, 'value')
      const offset = Math.max(start, source.indexOf(secret, start))
      const message = `this looks like a secret: ${storedSecretAdvice}`
      problems.add({ code: 'stored_secret', message, path: [...path], offset })
      return false
    },
  })
}
