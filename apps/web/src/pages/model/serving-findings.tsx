import type { ModelView } from '@celeriac/contracts/http'
import type { WarningCode } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { ConsentButton } from '../../models/consent-button.tsx'
import { isFromTrial, isHeldForDoubt } from '../../models/model-lines.ts'
import { Warnings } from '../../run/warnings.tsx'
import { Note } from '../../ui/fault.tsx'
import { Row } from '../../ui/page.tsx'

/** Reasons not to serve this version: it is doubtful, comes from a trial run, or cannot repeat steps of its training DAG. */
export function ServingFindings({ model }: { readonly model: ModelView }) {
  const { t } = useTranslation('models')
  const warnings = model.serving_check?.findings.map(({ is_mismatch: isMismatch, message }) => ({
    code: (isMismatch ? 'serving_mismatch' : 'step_not_served') satisfies WarningCode,
    message,
  }))
  return (
    <>
      {isFromTrial(model) && <Note tone="warn">{t('trial.note', { version: model.version })}</Note>}
      <Warnings warnings={model.doubts} />
      {isHeldForDoubt(model) && (
        <>
          <Warnings warnings={model.against_serving && [model.against_serving]} />
          <Note tone="warn">{t('doubt.held', { version: model.version })}</Note>
          <Row>
            <ConsentButton name={model.name} version={model.version} />
          </Row>
        </>
      )}
      <Warnings warnings={warnings} />
    </>
  )
}
