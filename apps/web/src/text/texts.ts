import i18next from 'i18next'
import { initReactI18next } from 'react-i18next'
import type { Language } from '../app/preferences.ts'
import type { texts as english } from './en/index.ts'

/** Texts by area: each page has a file of its own in `en` and `zh`, with the same keys. */
export type Texts = typeof english

declare module 'i18next' {
  interface CustomTypeOptions {
    defaultNS: 'common'
    resources: Texts
  }
}

const loadAll: Record<Language, () => Promise<{ texts: Texts }>> = {
  en: () => import('./en/index.ts'),
  zh: () => import('./zh/index.ts'),
}

/** The texts of the shell and of Home. The others would take the first load over its budget. */
const loadFirst: Record<Language, () => Promise<{ texts: Pick<Texts, 'common' | 'home' | 'signIn'> }>> = {
  en: () => import('./en/first.ts'),
  zh: () => import('./zh/first.ts'),
}

/** Switches to the language. Once all texts were loaded, they are loaded for every later language too. */
export async function loadTexts(language: Language, part: 'first' | 'all' = 'all'): Promise<void> {
  const needsAll =
    part === 'all' || (i18next.isInitialized && i18next.hasResourceBundle(i18next.language, 'runs'))
  const { texts } = await (needsAll ? loadAll : loadFirst)[language]()
  if (!i18next.isInitialized) {
    await i18next.use(initReactI18next).init({
      lng: language,
      defaultNS: 'common',
      resources: { [language]: { ...texts } },
      interpolation: { escapeValue: false }, // React shows text as text
    })
    return
  }
  for (const [area, entries] of Object.entries(texts)) i18next.addResourceBundle(language, area, entries)
  if (i18next.language !== language) await i18next.changeLanguage(language)
}
