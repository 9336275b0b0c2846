import type { OperatorTaskView, TrackingView } from '@celeriac/contracts/http'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { ExternalLink } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useMay } from '../../api/session.ts'
import { Fault } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Facts, Row } from '../../ui/page.tsx'
import { FileTable } from './file-table.tsx'
import { FirstFew } from './first-few.tsx'
import { MetricCharts } from './metric-charts.tsx'
import { canRecord, trackingQuery } from './tracking-query.ts'
import styles from './tracking.module.css'

interface OperatorTrackingProps {
  readonly run: string
  readonly operator: OperatorTaskView
}

const latest = 'latest'
const isImage = ({ name, bytes }: TrackingView['files'][number]): boolean =>
  /\.(?:png|jpe?g|gif|webp|svg)$/i.test(name) && bytes <= 20_000_000

/** The links, curves, figures and files of a Python step, for any of its attempts. */
export function OperatorTracking({ run, operator }: OperatorTrackingProps) {
  const { t } = useTranslation('runs')
  const [chosen, choose] = useState(latest)
  const enabled = (useMay('admin') || operator.sensitive !== 'all') && canRecord(operator)
  const query = trackingQuery(run, operator, chosen === latest ? operator.attempt : Number(chosen))
  const { data, error } = useQuery({ ...query, enabled, placeholderData: keepPreviousData })
  const earlier = operator.attempts.filter(({ attempt }) => attempt < operator.attempt)
  const isEmpty = data === undefined || data.metrics.length + data.files.length + data.links.length === 0
  if (!enabled || (isEmpty && error === null && earlier.length === 0)) return null
  return (
    <section className={styles['record']} aria-label={t('tracking.title')}>
      <h3>{t('tracking.title')}</h3>
      {earlier.length > 0 && (
        <Select
          label={t('tracking.attempt')}
          isLabelHidden
          value={chosen}
          onChange={choose}
          choices={[
            { value: latest, label: t('log.latest') },
            ...earlier.map(({ attempt }) => ({
              value: String(attempt),
              label: t('log.attempt', { attempt }),
            })),
          ]}
        />
      )}
      <Fault error={error} />
      {data && (isEmpty ? <p>{t('tracking.empty')}</p> : <Recorded {...{ run, operator }} record={data} />)}
    </section>
  )
}

function Recorded({ run, operator, record }: OperatorTrackingProps & { readonly record: TrackingView }) {
  const { number } = useFormats()
  const { attempt, metrics, curves, files, links } = record
  const urlOf = (name: string, version?: string): string =>
    api.urlOf(requests.downloadTrackedFile(run, operator.id, { name, attempt, version }))
  const drawn = new Set(curves.map(({ name }) => name))
  const others = metrics.filter(({ name, value }) => !drawn.has(name) && operator.metrics[name] !== value)
  return (
    <>
      {links.length > 0 && (
        <Row>
          {links.map(({ label, url }) => (
            <a
              key={label}
              className={styles['link']}
              href={url}
              title={url}
              target="_blank"
              rel="noopener noreferrer"
            >
              {label} <ExternalLink size={13} aria-hidden />
            </a>
          ))}
        </Row>
      )}
      {others.length > 0 && (
        <Facts
          facts={others.map(({ name, value }) => [name, typeof value === 'number' ? number(value) : value])}
        />
      )}
      <MetricCharts
        charts={curves.map((curve) => ({ title: curve.name, lines: [{ name: curve.name, curve }] }))}
      />
      <FirstFew of={files.filter(isImage)} count={8}>
        {(images) => (
          <div className={styles['figures']}>
            {images.map(({ name, id }) => (
              <figure key={name}>
                <figcaption>
                  <b>{name}</b>
                </figcaption>
                {/* A browser runs no script of an SVG file that it shows as an image. */}
                <img src={urlOf(name, id)} alt={name} />
              </figure>
            ))}
          </div>
        )}
      </FirstFew>
      <FileTable files={files} urlOf={urlOf} />
    </>
  )
}
