import { useNavigate } from '@tanstack/react-router'
import { GitCompareArrows } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { Button } from '../../ui/button.tsx'

export const mostCompared = 10

export function CompareButton({ runs }: { readonly runs: readonly { readonly id: string }[] }) {
  const { t } = useTranslation('runs')
  const navigate = useNavigate()
  const whyNot = runs.length < 2 || runs.length > mostCompared ? t('list.howMany') : null
  const search = { runs: runs.map(({ id }) => id).join('.') }
  return (
    <Button
      icon={GitCompareArrows}
      look={whyNot === null ? 'main' : 'plain'}
      whyNot={whyNot}
      onPress={() => void navigate({ to: '/compare', search: search as never })}
    >
      {runs.length < 2 ? t('list.compare') : t('list.compareSome', { count: runs.length })}
    </Button>
  )
}
