import type { OperatorTaskView } from '@celeriac/contracts/http'
import { warningText } from '../text/server-text.ts'
import { Note } from '../ui/fault.tsx'

/** Reasons to doubt a result, shown above its metrics. */
export function Warnings({ warnings = [] }: { readonly warnings: OperatorTaskView['warnings'] | undefined }) {
  return warnings.map((warning, index) => (
    <Note key={index} tone="warn">
      {warningText(warning)}
    </Note>
  ))
}
