import type { TaskCallView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { readQuery } from '../../api/queries.ts'
import { useMay } from '../../api/session.ts'
import { unfinishedStates } from '../../calls/call-state.tsx'
import { readableText } from '../../run/log/log-lines.ts'
import { CodeBlock } from '../../ui/code-block.tsx'
import { Card } from '../../ui/page.tsx'

const pollMs = 2_000

/** The log of the latest attempt that has one. Like the arguments, it is not for viewers. */
export function CallLog({ call }: { readonly call: TaskCallView }) {
  const { t } = useTranslation('tasks')
  const isUnfinished = unfinishedStates.includes(call.state)
  const { data: page } = useQuery({
    ...readQuery(requests.getTaskLogs(call.id, {})),
    enabled: useMay('editor'),
    refetchInterval: ({ state: { data } }) => (isUnfinished || data?.complete === false ? pollMs : false),
  })
  if (page === undefined || page.lines.length === 0) return null
  const title = call.attempts.length > 1 ? t('call.logOfAttempt', { attempt: page.attempt }) : t('call.log')
  const records = page.lines.filter(({ stream }) => stream !== 'system')
  const lines = records.map(({ at, text }) => `${at} ${text.split('\n').map(readableText).join('\n')}`)
  return (
    <Card title={title}>
      {records.length < page.next_offset && <p className="hint">{t('call.logShortened')}</p>}
      <CodeBlock label={title} text={lines.join('\n')} />
    </Card>
  )
}
