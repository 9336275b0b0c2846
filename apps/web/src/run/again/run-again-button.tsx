import { RotateCw } from 'lucide-react'
import { lazy, Suspense, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useIsOtherTeam, useWhyNot } from '../../api/session.ts'
import { preferences } from '../../app/preferences.ts'
import { loadTexts } from '../../text/texts.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import type { AgainStart } from './use-run-again.ts'

const RunAgainDialog = lazy(async () => {
  // Home loads only its own texts.
  const [dialog] = await Promise.all([
    import('./run-again-dialog.tsx'),
    loadTexts(preferences.getState().language),
  ])
  return { default: dialog.RunAgainDialog }
})

/** A live list holds the dialog itself, so that it stays open when its run leaves the list. */
export function useRunAgainDialog() {
  const [opened, open] = useState<(AgainStart & { readonly runId: string }) | null>(null)
  const dialog = (
    <Suspense>{opened !== null && <RunAgainDialog {...opened} onClose={() => open(null)} />}</Suspense>
  )
  return { open, dialog }
}

export interface RunAgainButtonProps extends AgainStart {
  readonly runId: string
  readonly look?: 'main' | 'plain' | 'icon'
  readonly label?: string
  readonly whyNot?: string | null
}

/** The one way to repeat a run or a part of it. */
export function RunAgainButton({ look = 'plain', label, whyNot, ...start }: RunAgainButtonProps) {
  const { t } = useTranslation('runs')
  const { open, dialog } = useRunAgainDialog()
  const button = { icon: RotateCw, whyNot: useWhyNot('editor') ?? whyNot, onPress: () => open(start) }
  const text = label ?? t('act.again')
  if (useIsOtherTeam()) return null
  return (
    <>
      {look === 'icon' ? (
        <IconButton {...button} label={text} />
      ) : (
        <Button {...button} look={look}>
          {text}
        </Button>
      )}
      {dialog}
    </>
  )
}
