import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { basePath } from '../../api/base-path.ts'
import { CodeBlock } from '../../ui/code-block.tsx'
import { curlText, pythonText, type PredictRequest } from '../../models/request-text.ts'
import { Small } from '../../ui/tag.tsx'
import { Card } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'

/** The request of the form, for programs. */
export function CodeCard(props: Omit<PredictRequest, 'server'>) {
  const { t } = useTranslation('models')
  const [language, setLanguage] = useState<'curl' | 'python'>('curl')
  const request = { ...props, server: window.location.origin + basePath }
  return (
    <Card title={t('predict.code')}>
      <Tabs
        label={t('predict.code')}
        value={language}
        onChange={setLanguage}
        tabs={[
          { id: 'curl', title: 'curl', content: () => <CodeBlock label="curl" text={curlText(request)} /> },
          {
            id: 'python',
            title: 'Python',
            content: () => <CodeBlock label="Python" text={pythonText(request)} />,
          },
        ]}
      />
      <Small>{t('predict.token')}</Small>
    </Card>
  )
}
