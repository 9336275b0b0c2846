import type { IrisView } from '@celeriac/contracts/http'
import { Pencil, Plus, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { irisRequests } from './iris-requests.ts'
import { api } from '../../api/client.ts'
import { useWhyNot } from '../../api/session.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { measures } from '../../models/iris.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import { TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Row, Stack } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { FlowerDialog } from './flower-dialog.tsx'

/** More are shown when they are asked for: the table may have 10,000. */
const step = 100

export function Flowers({ rows }: { readonly rows: readonly IrisView[] }) {
  const { t } = useTranslation('iris')
  const { t: common } = useTranslation()
  const { number } = useFormats()
  const whyNot = useWhyNot('editor')
  const [edited, setEdited] = useState<IrisView | 'new' | null>(null)
  const [sought, setSought] = useState('')
  const [most, setMost] = useState(step)
  const found = rows.filter(
    ({ id, category }) =>
      String(id) === sought.trim() || category.toLowerCase().includes(sought.trim().toLowerCase()),
  )
  return (
    <Stack>
      <Row>
        <TextField label={t('search')} type="search" value={sought} onChange={setSought} />
        <Button icon={Plus} look="main" whyNot={whyNot} onPress={() => setEdited('new')}>
          {t('add')}
        </Button>
        <span>{t('count', { count: found.length, shown: number(found.length, 9) })}</span>
      </Row>
      <Table
        label={t('rows')}
        rows={found.slice(0, most)}
        keyOf={({ id }) => String(id)}
        empty={common('empty')}
        columns={[
          { title: common('column.id'), cell: ({ id }) => id, align: 'end', width: '70px' },
          ...measures.map((name): Column<IrisView> => ({
            title: t(name),
            cell: (row) => row[name],
            align: 'end',
          })),
          { title: t('category'), cell: ({ category }) => category },
          {
            title: '',
            cell: (row) => (
              <div style={{ display: 'flex' }}>
                <IconButton
                  icon={Pencil}
                  label={t('edit', { id: row.id })}
                  whyNot={whyNot}
                  onPress={() => setEdited(row)}
                />
                <ActButton
                  label={common('action.delete')}
                  icon={Trash2}
                  title={t('delete', { id: row.id })}
                  meaning={t('deleteMeaning')}
                  act={() => api.send(irisRequests.remove(row.id))}
                  changes="iris"
                  isDangerous
                  isShort
                />
              </div>
            ),
            width: '1%',
          },
        ]}
      />
      {found.length > most && (
        <Row>
          <Button onPress={() => setMost(most + step)}>{common('action.more')}</Button>
        </Row>
      )}
      {edited !== null && (
        <FlowerDialog row={edited === 'new' ? null : edited} onClose={() => setEdited(null)} />
      )}
    </Stack>
  )
}
