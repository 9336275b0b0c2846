import type { PoolBody, PoolView } from '@celeriac/contracts/http'
import { poolDefaults, poolModes } from '@celeriac/core'
import { poolNamePattern } from '@celeriac/dag/names'
import { FileUp } from 'lucide-react'
import { useState } from 'react'
import { FileTrigger } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { fieldFaults } from '../../training/field-faults.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { Row, Stack } from '../../ui/page.tsx'

export const isCount = (text: string): boolean => /^\d+$/.test(text.trim())

interface PoolDialogProps {
  /** Null for a new pool. */
  readonly pool: PoolView | null
  readonly others: readonly PoolView[]
  readonly onClose: () => void
}

export function PoolDialog({ pool, others, onClose }: PoolDialogProps) {
  const { t } = useTranslation(['operations', 'common'])
  const defaults = poolDefaults('')
  const [mode, setMode] = useState(pool?.mode ?? defaults.mode)
  const [texts, setTexts] = useState({
    name: pool?.name ?? '',
    weight: String(pool?.weight ?? defaults.weight),
    min_share: String(pool?.min_share ?? defaults.minShare),
    max_running: String(pool?.max_running ?? ''),
  })
  const name = texts.name.trim()
  const save = useChange((body: PoolBody) => api.setPool(name, body), 'pools')
  const refused = fieldFaults(save.error, ['weight', 'min_share', 'max_running'])
  const hasLimit = texts.max_running.trim() !== ''
  // The server would overwrite a pool of this name without asking.
  const isTaken = pool === null && others.some((other) => other.name === name && other.is_defined)
  const faults = {
    name: isTaken ? t('pools.taken') : name === '' || poolNamePattern.test(name) ? null : t('pools.noName'),
    weight: Number(texts.weight) > 0 && Number.isFinite(Number(texts.weight)) ? null : t('pools.noWeight'),
    min_share: isCount(texts.min_share) ? null : t('pools.noCount'),
    max_running: !hasLimit || isCount(texts.max_running) ? null : t('pools.noCount'),
  }
  const field = (key: keyof typeof texts) => ({
    value: texts[key],
    fault: faults[key] ?? refused.at(key),
    onChange: (text: string) => setTexts({ ...texts, [key]: text }),
  })
  const submit = (): void => {
    const body: PoolBody = {
      mode,
      weight: Number(texts.weight),
      min_share: Number(texts.min_share),
      max_running: hasLimit ? Number(texts.max_running) : null,
    }
    // Only changed settings are sent, so that saving does not resume a pool that somebody paused meanwhile.
    const changed = Object.entries(body).filter(([key, value]) => pool?.[key as keyof PoolBody] !== value)
    save.mutate(Object.fromEntries(changed), { onSuccess: onClose })
  }
  return (
    <Dialog
      title={pool === null ? t('pools.new') : t('pools.editTitle', { name })}
      onClose={onClose}
      confirm={{
        children: t('common:action.save'),
        isDisabled: save.isPending || name === '' || Object.values(faults).some((fault) => fault !== null),
        onPress: submit,
      }}
    >
      <Stack>
        {pool === null && (
          <TextField
            label={t('common:column.name')}
            hint={t('pools.nameHint')}
            autoFocus
            {...field('name')}
          />
        )}
        <TextField label={t('pools.weight')} hint={t('pools.weightHint')} {...field('weight')} />
        <TextField label={t('pools.minShare')} hint={t('pools.minShareHint')} {...field('min_share')} />
        <TextField label={t('pools.limit')} hint={t('pools.limitHint')} {...field('max_running')} />
        <Select
          label={t('pools.mode')}
          value={mode}
          choices={poolModes.map((value) => ({ value, label: t(`pools.${value}`), detail: value }))}
          onChange={setMode}
        />
        <Fault error={refused.rest} />
      </Stack>
    </Dialog>
  )
}

export function ImportDialog({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation(['operations', 'common'])
  const [xml, setXml] = useState('')
  const save = useChange(() => api.importPools({ xml }), 'pools')
  const title = t('pools.importTitle')
  if (save.data !== undefined) {
    const { items, warnings } = save.data
    return (
      <Dialog title={title} onClose={onClose} actions={<Button onPress={onClose}>{t('pools.done')}</Button>}>
        <Stack>
          <Note tone="good">
            {t('pools.imported', { count: items.length, names: items.map(({ name }) => name).join(', ') })}
          </Note>
          {warnings.map((warning) => (
            <Note key={warning} tone="warn">
              {warning}
            </Note>
          ))}
        </Stack>
      </Dialog>
    )
  }
  return (
    <Dialog
      title={title}
      onClose={onClose}
      confirm={{
        children: t('pools.import'),
        isDisabled: xml.trim() === '' || save.isPending,
        onPress: () => save.mutate(),
      }}
    >
      <Stack>
        <p>{t('pools.importMeaning')}</p>
        <Row>
          <FileTrigger
            acceptedFileTypes={['.xml']}
            onSelect={(files) => void files?.item(0)?.text().then(setXml)}
          >
            <Button icon={FileUp}>{t('pools.chooseFile')}</Button>
          </FileTrigger>
        </Row>
        <TextField label="fairscheduler.xml" lines={10} isMono value={xml} onChange={setXml} />
        <Fault error={save.error} />
      </Stack>
    </Dialog>
  )
}
