import type { ArtifactLayout } from '@celeriac/artifacts'
import { AppError, mayRunCode, type CodeRole, type JsonObject } from '@celeriac/core'
import type { CodeGate } from '@celeriac/workflows'
import type { Accounts } from '../accounts/accounts.ts'
import type { Caller } from '../http/caller.ts'

export interface CodeGateDeps {
  readonly artifacts: ArtifactLayout
  readonly accounts: Pick<Accounts, 'audit'>
  readonly codeRole: CodeRole
}

interface Sender {
  readonly caller: Caller | null
  readonly address: string
}

interface SentCode {
  readonly action: 'code.submit' | 'bundle.upload'
  readonly target: string
  readonly details: JsonObject
  /** The start of the refusal's message. */
  readonly summary: string
}

/** Writes new code to the audit log, whether it is accepted or refused. Throws AUTH_FORBIDDEN. */
export async function admitCode(
  { summary, ...fact }: SentCode,
  { caller, address }: Sender,
  { accounts, codeRole }: CodeGateDeps,
): Promise<void> {
  const isAllowed = mayRunCode(caller, codeRole)
  await accounts.audit.record({ ...fact, caller, address, outcome: isAllowed ? 'ok' : 'failed' })
  if (!isAllowed)
    throw new AppError('AUTH_FORBIDDEN', `${summary}, ${explainRefusal(caller, codeRole)}`, {
      details: { ...fact.details, needs: codeRole },
    })
}

function explainRefusal(caller: Caller | null, codeRole: CodeRole): string {
  if (codeRole === 'none')
    return 'and this installation accepts no code; ask its operator to set CELERIAC_CODE_ROLE to admin or editor'
  if (caller?.role === 'admin') return 'and your token lacks the admin scope; use a token that has it'
  return 'and only an admin may submit code; ask an admin to register the DAG, or to set CELERIAC_CODE_ROLE=editor'
}

export const openCodeGate = (sender: Sender, deps: CodeGateDeps): CodeGate => ({
  artifacts: deps.artifacts,
  isOpen: mayRunCode(sender.caller, deps.codeRole),
  admit({ dag, contentHash, operatorIds }) {
    const operators = operatorIds.slice(0, 20)
    const summary = `the Python code of ${operators.join(', ')} is new to the DAG ${dag}`
    const details = { operators, content_hash: contentHash }
    return admitCode({ action: 'code.submit', target: dag, details, summary }, sender, deps)
  },
})
