import type { ModelView } from '@celeriac/contracts/http'
import { measuredLabel } from '@celeriac/core'
import { Link } from '@tanstack/react-router'
import { GraduationCap, Sparkles, Upload } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { usePages } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { LinkButton } from '../../ui/link-button.tsx'
import { isKnownMeasure, measuresOf } from '../../report/measures.ts'
import { deployedText, modelLines, type ModelLine } from '../../models/model-lines.ts'
import { Small, Tag } from '../../ui/tag.tsx'
import { PositiveLabel } from '../../report/positive-label.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { More } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { RegisterDialog } from './register-dialog.tsx'
import { teamColumn, useTeam } from '../../app/teams.tsx'

export function ModelsPage() {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const { number } = useFormats()
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const whyNot = useWhyNot('editor')
  const [isRegistering, setRegistering] = useState(false)
  const pages = usePages(requests.listModels({ team: useTeam(), limit: 200 }), { everyMs: 10_000 })
  const algorithmOf = (model: ModelView): string => {
    const name = deployedText(model, 'algorithm')
    const manifest = algorithms.get(name)
    return manifest === undefined ? name : nameOf(manifest)
  }
  const quality = ({ metrics, deployment }: ModelView) =>
    measuresOf(metrics)
      .filter(([name]) => isKnownMeasure(name))
      .slice(0, 2)
      .map(([name, value]) => (
        <span key={name} style={{ marginInlineEnd: 14, whiteSpace: 'nowrap' }}>
          <Small>{isKnownMeasure(name) ? t(`measure.${name}`) : name}</Small> {number(value)}
          <PositiveLabel label={measuredLabel(name, deployment['positive_label'])} />{' '}
        </span>
      ))
  const shown = ({ serving, newest }: ModelLine): ModelView => serving ?? newest
  return (
    <Page
      title={t('title')}
      actions={
        <>
          <Button icon={Upload} whyNot={whyNot} onPress={() => setRegistering(true)}>
            {t('register.title')}
          </Button>
          <LinkButton to="/train" icon={GraduationCap} look="main">
            {t('trainNew')}
          </LinkButton>
        </>
      }
    >
      {pages.error !== null && <Fault error={pages.error} onRetry={() => void pages.refetch()} />}
      {pages.isPending && <p role="status">{common('loading')}</p>}
      {pages.data !== undefined && (
        <Table
          label={t('title')}
          rows={modelLines(pages.items)}
          keyOf={({ name }) => name}
          empty={t('empty')}
          columns={[
            {
              title: common('column.name'),
              cell: ({ name }) => (
                <Link to="/models/$model" params={{ model: name }}>
                  {name}
                </Link>
              ),
            },
            ...teamColumn(pages.items),
            {
              title: t('answers'),
              cell: ({ serving, newest, versions }) => (
                <>
                  {serving === null ? (
                    <Tag tone="warn">{t('nobody')}</Tag>
                  ) : (
                    <Tag tone="good">{t('version', { version: serving.version })}</Tag>
                  )}
                  {versions > 1 && <Small>{t('ofVersions', { count: newest.version })}</Small>}
                </>
              ),
            },
            { title: t('measures'), cell: (line) => quality(shown(line)) },
            { title: t('algorithm'), cell: (line) => algorithmOf(shown(line)) },
            { title: t('newest'), cell: ({ newest }) => <When at={newest.created_at} /> },
            { title: common('column.by'), cell: ({ newest }) => newest.created_by ?? '–' },
            {
              title: '',
              cell: ({ name }) => (
                <LinkButton to="/predict" search={{ model: name }} icon={Sparkles}>
                  {common('nav.predict')}
                </LinkButton>
              ),
              width: '1%',
            },
          ]}
        />
      )}
      <More of={pages} isCompact />
      {isRegistering && <RegisterDialog onClose={() => setRegistering(false)} />}
    </Page>
  )
}
