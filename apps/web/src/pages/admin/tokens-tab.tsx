import { KeyRound, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { More } from '../../ui/loaded.tsx'
import { Row, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { NewToken } from './new-token.tsx'
import { teamColumn } from '../../app/teams.tsx'

/** API tokens: those of whoever looks, or of everybody. */
export function TokensTab({ isOfAll = false }: { readonly isOfAll?: boolean }) {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const tokens = usePages(requests.listTokens({ limit: 100, all: isOfAll }))
  const [isAdding, setAdding] = useState(false)
  return (
    <Stack>
      <Row>
        <Button icon={KeyRound} onPress={() => setAdding(true)}>
          {t('tokens.new')}
        </Button>
      </Row>
      <Fault error={tokens.error} />
      <Table
        label={t('tokens.title')}
        rows={tokens.items}
        keyOf={({ id }) => id}
        empty={tokens.isError ? common('unknown') : tokens.isPending ? common('loading') : t('tokens.none')}
        columns={[
          { title: common('column.name'), cell: ({ name }) => name },
          ...teamColumn(tokens.items),
          { title: t('tokens.begins'), cell: ({ prefix }) => <code>{prefix}…</code> },
          {
            title: t('tokens.may'),
            cell: ({ role, scopes, models }) =>
              models
                ? t('tokens.predictsWith', { models: models.join(', ') })
                : `${t(`roles.${role}`)}: ${scopes.join(', ')}`,
          },
          {
            title: t('tokens.used'),
            cell: ({ last_used_at: used }) => <When at={used} otherwise={t('tokens.never')} />,
          },
          {
            title: t('tokens.ends'),
            cell: ({ revoked_at: revoked, expires_at: expires }) =>
              revoked === null ? <When at={expires} otherwise={t('tokens.endless')} /> : t('tokens.revoked'),
          },
          {
            title: common('column.actions'),
            cell: ({ id, name, revoked_at: revoked }) =>
              revoked === null && (
                <ActButton
                  isShort
                  isDangerous
                  role="viewer"
                  icon={Trash2}
                  label={t('tokens.revoke')}
                  title={t('tokens.revokeName', { name })}
                  meaning={t('tokens.revokeMeaning')}
                  act={() => api.revokeToken(id)}
                  changes="tokens"
                />
              ),
          },
        ]}
      />
      <More of={tokens} />
      {isAdding && <NewToken onClose={() => setAdding(false)} />}
    </Stack>
  )
}
