import type { ConnectionCheckView, ConnectionView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { PlugZap } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { CodeBlock } from '../../ui/code-block.tsx'
import { Tag } from '../../ui/tag.tsx'
import { Button, IconButton } from '../../ui/button.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './connections.module.css'
import { Owner } from '../../app/teams.tsx'

const example = 'CELERIAC_CONNECTION_SHOP=postgresql://analyst:PASSWORD@db.example.org/shop celeriac worker'
const timeouts = ['10', '30', '60']

type Result = ConnectionCheckView & { readonly at: string }

export function ConnectionsPage() {
  const { t } = useTranslation(['operations', 'common'])
  const connections = useRead(requests.listConnections(), { everyMs: 10_000 })
  const whyNot = useWhyNot('editor')
  const [timeout, setTimeLimit] = useState('10')
  const [results, setResults] = useState<readonly Result[]>([])
  const check = useChange(async (name: string | undefined) => {
    // An earlier success must not stay on the page if this check fails.
    setResults((earlier) => earlier.filter((result) => name !== undefined && result.name !== name))
    const { items } = await api.checkConnections({ name, timeout_s: Number(timeout) })
    const at = new Date().toISOString()
    setResults((others) => [...others, ...items.map((item) => ({ ...item, at }))])
    return items
  })
  const failed = check.data?.filter(({ ok }) => !ok).length ?? 0
  const hasAny = (connections.data?.items.length ?? 0) > 0
  return (
    <Page
      title={t('common:nav.connections')}
      actions={
        hasAny && (
          <>
            <Select
              isLabelHidden
              label={t('connections.timeout')}
              value={timeout}
              choices={timeouts.map((value) => ({ value, label: t('connections.wait', { seconds: value }) }))}
              onChange={setTimeLimit}
            />
            <Button
              icon={PlugZap}
              look="main"
              whyNot={whyNot}
              onPress={() => check.isPending || check.mutate(undefined)}
            >
              {t('connections.checkAll')}
            </Button>
          </>
        )
      }
    >
      <p className="muted">{t('connections.intro')}</p>
      <Fault error={check.error} />
      {check.isPending && <Note>{t('connections.checking', { seconds: timeout })}</Note>}
      {check.data !== undefined && (
        <Note tone={failed === 0 ? 'good' : 'warn'}>
          {t('connections.checked', { passed: check.data.length - failed, all: check.data.length })}
        </Note>
      )}
      <Loaded from={connections}>
        {({ items }) => (
          <>
            <Table
              label={t('common:nav.connections')}
              rows={items}
              keyOf={({ name, workers }) => `${name} ${workers[0]}`}
              empty={t('connections.none')}
              columns={[
                {
                  title: t('common:column.name'),
                  cell: ({ name, kind, teams, dags }) => (
                    <>
                      <strong>{name}</strong> <Tag>{kind}</Tag>
                      <Owner team={teams?.join(', ')} />
                      {dags && <p className="hint">{t('common:team.onlyDags', { dags: dags.join(', ') })}</p>}
                      {items.some((other) => other.name === name && other.kind !== kind) && (
                        <Tag tone="warn">{t('connections.differs')}</Tag>
                      )}
                    </>
                  ),
                },
                {
                  title: t('connections.workers'),
                  width: '70%',
                  cell: (connection) => <Workers connection={connection} results={results} />,
                },
                {
                  title: <span className="unseen">{t('common:column.actions')}</span>,
                  width: '1%',
                  cell: ({ name }) => (
                    <IconButton
                      icon={PlugZap}
                      label={t('connections.check', { name })}
                      whyNot={whyNot}
                      onPress={() => check.isPending || check.mutate(name)}
                    />
                  ),
                },
              ]}
            />
            {items.length === 0 && <CodeBlock label={t('example')} text={example} />}
          </>
        )}
      </Loaded>
    </Page>
  )
}

interface WorkersProps {
  readonly connection: ConnectionView
  readonly results: readonly Result[]
}

function Workers({ connection: { name, workers }, results }: WorkersProps) {
  const { t } = useTranslation('operations')
  return (
    <ul className={styles['workers']}>
      {workers.map((worker) => {
        const result = results.find((each) => each.name === name && each.worker === worker)
        return (
          <li key={worker}>
            <Link to="/workers/$worker" params={{ worker }}>
              {worker}
            </Link>
            {result === undefined ? (
              <span className="hint">{t('connections.unchecked')}</span>
            ) : (
              <span>
                <Tag tone={result.ok ? 'good' : 'bad'}>
                  {t(result.ok ? 'connections.ok' : 'connections.failed')}
                </Tag>{' '}
                {result.message}{' '}
                <span className="hint">
                  <When at={result.at} />
                </span>
              </span>
            )}
          </li>
        )
      })}
    </ul>
  )
}
