import type { WorkerDetailsView } from '@celeriac/contracts/http'
import { Link, useParams } from '@tanstack/react-router'
import { Power, SlidersHorizontal } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { CallList } from '../../calls/call-list.tsx'
import { Button } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page, Stack } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { CommandDialog } from '../workers/command-dialog.tsx'
import type { CommandDraft } from '../workers/command-form.ts'
import { WorkerState } from '../workers/fleet-parts.tsx'
import { PauseButton } from '../workers/worker-pauses.tsx'
import styles from '../workers/workers.module.css'
import { RegisteredTasks, WorkerSettings } from './worker-configuration.tsx'
import { WorkerOverview, type Control } from './worker-overview.tsx'

const tabs = ['overview', 'registered', 'calls', 'settings'] as const

export function WorkerPage() {
  const { worker: name } = useParams({ from: '/workers/$worker' })
  const [broker] = useSearchState<string>('broker', '')
  // The key keeps one worker's answers from being shown under the name of the next.
  return <Worker key={`${broker} ${name}`} name={name} query={broker === 'tasks' ? { broker } : {}} />
}

function Worker({ name, query }: { readonly name: string; readonly query: { readonly broker?: 'tasks' } }) {
  const { t } = useTranslation('fleet')
  const details = useRead(requests.getWorker(name, query), { everyMs: 5_000 })
  const [tab, setTab] = useSearchState<(typeof tabs)[number]>('tab', 'overview')
  const [draft, setDraft] = useState<CommandDraft | null>(null)
  const worker = details.data?.worker ?? null
  const whyNot = useWhyNot('admin') ?? (worker?.alive === true ? null : t('worker.notOnline'))
  const control: Control = { whyNot, open: setDraft }
  const calls = (
    <Stack>
      <div className={styles['links']}>
        <Link to="/tasks" search={{ worker: name }}>
          {t('worker.searchCalls')}
        </Link>
        <Link to="/tasks" search={{ tab: 'stats', worker: name }}>
          {t('worker.callFigures')}
        </Link>
      </div>
      <CallList label={t('worker.tabs.calls')} filter={{ worker: name }} />
    </Stack>
  )
  return (
    <Page
      title={name}
      beside={details.data && <WorkerState {...details.data} />}
      actions={
        <>
          <Button icon={SlidersHorizontal} whyNot={whyNot} onPress={() => setDraft({ method: 'pool_grow' })}>
            {t('control.open')}
          </Button>
          <PauseButton action="pause" kind="worker" name={name} />
          <PauseButton action="resume" kind="worker" name={name} isHidden={worker?.paused === undefined} />
          <Button icon={Power} whyNot={whyNot} onPress={() => setDraft({ method: 'shutdown' })}>
            {t('commands.shutdown.name')}
          </Button>
        </>
      }
    >
      <Loaded from={details}>
        {(data) => {
          const panels = {
            overview: data.worker && <WorkerOverview {...data} worker={data.worker} control={control} />,
            registered: <RegisteredTasks name={name} tasks={data.registered} control={control} />,
            calls,
            settings: <WorkerSettings name={name} query={query} />,
          }
          return (
            <>
              <StateNote {...data} />
              {data.worker === null ? (
                calls
              ) : (
                <Tabs
                  label={name}
                  value={tabs.includes(tab) ? tab : 'overview'}
                  onChange={setTab}
                  tabs={tabs.map((id) => ({ id, title: t(`worker.tabs.${id}`), content: () => panels[id] }))}
                />
              )}
            </>
          )
        }}
      </Loaded>
      {draft !== null && (
        <CommandDialog
          workers={worker === null ? [] : [worker]}
          initial={draft}
          onClose={() => setDraft(null)}
        />
      )}
    </Page>
  )
}

function StateNote({ state, worker }: WorkerDetailsView) {
  const { t } = useTranslation('fleet')
  const { short } = useFormats()
  if (worker === null) return <Note>{t('worker.offline')}</Note>
  if (state === 'silent')
    return <Note tone="warn">{t('worker.silent', { at: short(worker.last_seen_at) })}</Note>
  if (state === 'not_answering') return <Note tone="warn">{t('worker.notAnswering')}</Note>
  return worker.paused === undefined ? null : (
    <Note tone="warn">{t('worker.paused', { reason: worker.paused })}</Note>
  )
}
