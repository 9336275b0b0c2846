import { Tags } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { AnnotationsDialog } from '../../run/annotations/annotations-dialog.tsx'
import { TagLinks } from '../../run/annotations/tag-links.tsx'
import { Button } from '../../ui/button.tsx'
import { ForEditors } from '../../app/teams.tsx'
import styles from './run.module.css'

export function RunAnnotations({ runId }: { readonly runId: string }) {
  const { t } = useTranslation('runs')
  const { data, isError } = useRead(requests.getRunAnnotations(runId))
  const whyNot = useWhyNot('editor')
  const [isEditing, setEditing] = useState(false)
  const note = data?.note?.text
  return (
    <span className={styles['annotations']}>
      <ForEditors>
        <Button icon={Tags} look="quiet" whyNot={whyNot} onPress={() => setEditing(true)}>
          {t('annotate.title')}
        </Button>
      </ForEditors>
      <TagLinks tags={data?.tags} to="/experiments" />
      {note !== undefined && (
        <span className={styles['note']} title={note}>
          {note}
        </span>
      )}
      {isError && data === undefined && <span className="muted">{t('annotate.unread')}</span>}
      {isEditing && <AnnotationsDialog runId={runId} onClose={() => setEditing(false)} />}
    </span>
  )
}
