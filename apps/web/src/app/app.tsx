import { QueryClientProvider } from '@tanstack/react-query'
import { RouterProvider } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { I18nProvider } from 'react-aria-components'
import { whenSignedOut } from '../api/client.ts'
import { queryClient } from '../api/queries.ts'
import { sessionKey } from '../api/session.ts'
import { loadTexts } from '../text/texts.ts'
import { usePreferences } from './preferences.ts'
import { router } from './routes.tsx'

whenSignedOut(() => void queryClient.invalidateQueries({ queryKey: sessionKey }))

const locales = { en: 'en-GB', zh: 'zh-CN' } as const

export function App() {
  const { language } = usePreferences()
  const [shown, setShown] = useState(language)
  useEffect(() => {
    void loadTexts(language, 'first').then(() => setShown(language))
  }, [language])
  return (
    <I18nProvider locale={locales[shown]}>
      <QueryClientProvider client={queryClient}>
        <RouterProvider router={router} />
      </QueryClientProvider>
    </I18nProvider>
  )
}
