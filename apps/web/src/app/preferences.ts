import { createStore, useStore } from 'zustand'
import { persist } from 'zustand/middleware'

export const languages = { en: 'English', zh: '中文' } as const
export type Language = keyof typeof languages
export type Theme = 'system' | 'light' | 'dark'

/** What a person has chosen for this browser. */
export interface Preferences {
  readonly language: Language
  readonly theme: Theme
  /** IANA name; `null`: the browser's. One for the whole page: times of one run are comparable everywhere. */
  readonly timeZone: string | null
  /** Single letters act on the canvas. */
  readonly letterKeys: boolean
  /** Whether the navigation is a rail. The editor and the run page remember their own choice. */
  readonly isNavFolded?: boolean
  readonly isNavFoldedOnCanvas?: boolean
  /** The choice in the team menu. Read it with `useTeam`. */
  readonly team?: string
}

const browserLanguage = (): Language => (navigator.language.toLowerCase().startsWith('zh') ? 'zh' : 'en')

export const preferences = createStore<Preferences>()(
  persist(
    (): Preferences => ({
      language: browserLanguage(),
      theme: 'system',
      timeZone: null,
      letterKeys: true,
    }),
    { name: 'celeriac-preferences' },
  ),
)

export const usePreferences = (): Preferences => useStore(preferences)

export function applyPreferences({ language, theme }: Preferences): void {
  document.documentElement.lang = language
  if (theme === 'system') delete document.documentElement.dataset['theme']
  else document.documentElement.dataset['theme'] = theme
}
