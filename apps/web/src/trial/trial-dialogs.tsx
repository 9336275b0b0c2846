import type { PlannedEffectView } from '@celeriac/contracts/http'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { ApiError } from '../api/client.ts'
import { useEditorState } from '../canvas/editor-state.ts'
import { useTitles } from '../canvas/titles.ts'
import { EffectList } from '../run/again/run-impact.tsx'
import { DueField } from '../run/start/due-field.tsx'
import { ValuesDialog } from '../run/start/values-dialog.tsx'
import { errorText } from '../text/server-text.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault } from '../ui/fault.tsx'
import { Checkbox } from '../ui/fields.tsx'
import { Stack } from '../ui/page.tsx'
import type { TrialStarter } from './use-start-trial.ts'

/** The questions that come up before a trial. Closing any of them stores nothing. */
export function TrialDialogs({ starter }: { readonly starter: TrialStarter }) {
  const { t } = useTranslation('editor')
  const titles = useTitles()
  const isBusy = useEditorState((state) => state.isStartingTrial)
  const { question, error, dismiss } = starter
  switch (question?.kind) {
    case 'values':
      return (
        <ValuesDialog
          title={t('trial.values')}
          declared={question.trial.declared}
          given={question.given}
          isDisabled={isBusy}
          error={error instanceof ApiError ? error : null}
          onStart={(values) => starter.plan(question.trial, values)}
          onClose={dismiss}
        >
          <DueField
            value={starter.due}
            readsInterval={question.trial.readsInterval}
            onChange={starter.setDue}
          />
        </ValuesDialog>
      )
    case 'effects':
      return <EffectsDialog effects={question.effects} starter={starter} isBusy={isBusy} />
    case 'noInputs': {
      const { trial, operator, why } = question
      const runToHere = (): void => starter.plan({ ...trial, scope: { kind: 'to', operator } }, trial.values)
      return (
        <Dialog
          title={t('trial.noInputs')}
          onClose={dismiss}
          confirm={{
            children: t('command.runToHere'),
            autoFocus: true,
            isDisabled: isBusy,
            onPress: runToHere,
          }}
        >
          <Stack>
            <p>{t('trial.noInputsMore', { name: titles.operator(operator) })}</p>
            <details>
              <summary>{t('trial.why')}</summary>
              <p className="hint">{errorText(why)}</p>
            </details>
            <Fault error={error} />
          </Stack>
        </Dialog>
      )
    }
    case undefined:
      return null
  }
}

interface EffectsDialogProps {
  readonly effects: readonly PlannedEffectView[] | null
  readonly starter: TrialStarter
  readonly isBusy: boolean
}

function EffectsDialog({ effects, starter, isBusy }: EffectsDialogProps) {
  const { t } = useTranslation('editor')
  const titles = useTitles()
  const [isRemembered, setRemembered] = useState(false)
  // Saving a data set is what most drafts are run for. Replacing an upload would lose its rows.
  const onlySaves =
    effects?.every(({ kind, replaces }) => kind === 'dataset' && replaces?.is_upload !== true) === true
  const offer = (isReal: boolean) => ({
    children: t(
      onlySaves ? (isReal ? 'trial.save' : 'trial.skipSaving') : isReal ? 'trial.runReal' : 'trial.runDry',
    ),
    isDisabled: isBusy,
    onPress: () => starter.confirm({ isReal, isRemembered }),
  })
  return (
    <Dialog
      title={t(effects === null ? 'trial.unknownEffects' : onlySaves ? 'trial.saves' : 'trial.effects')}
      onClose={starter.dismiss}
      actions={<Button look={onlySaves ? 'plain' : 'danger'} {...offer(!onlySaves)} />}
      confirm={{ ...offer(onlySaves), autoFocus: true }}
    >
      <Stack>
        {effects === null ? (
          <p>{t('trial.unknownEffectsMore')}</p>
        ) : (
          <>
            {!onlySaves && <p>{t('trial.effectsMore', { count: effects.length })}</p>}
            <EffectList
              effects={onlySaves ? effects.map((effect) => ({ ...effect, is_skipped: false })) : effects}
              titleOf={titles.operator}
            />
            <Checkbox label={t('trial.remember')} isSelected={isRemembered} onChange={setRemembered} />
          </>
        )}
        <Fault error={starter.error} />
      </Stack>
    </Dialog>
  )
}
