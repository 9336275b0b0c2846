import type { ModelView } from '@celeriac/contracts/http'
import { Warnings } from '../../run/warnings.tsx'

/** The steps of the training DAG that this version cannot repeat when it serves. */
export function ServingFindings({ model }: { readonly model: ModelView }) {
  const warnings = model.serving_check?.findings.map(({ is_mismatch: isMismatch, message }) => ({
    code: isMismatch ? 'serving_mismatch' : 'step_not_served',
    message,
  }))
  return <Warnings warnings={warnings} />
}
