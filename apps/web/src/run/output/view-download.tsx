import type { OutputView } from '@celeriac/contracts/http'
import { useMutation } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { Fault } from '../../ui/fault.tsx'
import styles from './output.module.css'

/** A link cannot wait for the file of a view, so one row is read first, which has a worker write that file. */
export function ViewDownload({ run, output }: { readonly run: string; readonly output: OutputView }) {
  const { t } = useTranslation('runs')
  const place = [run, output.operator_id, output.port] as const
  const { mutate, isPending, error } = useMutation({
    mutationFn: () => api.getOutputRows(...place, { limit: 1 }),
    onSuccess: () => {
      const link = document.createElement('a')
      link.href = api.urlOf(requests.downloadOutput(...place, { format: 'parquet' }))
      link.download = ''
      link.click()
    },
  })
  if (isPending) return <span role="status">{t('output.preparing')}</span>
  return (
    <>
      <button type="button" className={styles['link']} onClick={() => mutate()}>
        {t('output.parquet')}
      </button>
      <Fault error={error} />
    </>
  )
}
