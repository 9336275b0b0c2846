import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { enterBasePath } from './api/base-path.ts'
import { App } from './app/app.tsx'
import { loadTexts } from './text/texts.ts'
import { applyPreferences, preferences } from './app/preferences.ts'
import { finishSso } from './pages/sign-in/sso.ts'
import { ignoreComposingKeys } from './forms/composing-keys.ts'
import './ui/theme.css'

const root = document.querySelector('#root')
if (root === null) throw new Error('the page has no element for the console')

applyPreferences(preferences.getState())
preferences.subscribe(applyPreferences)
ignoreComposingKeys()
enterBasePath()
await Promise.all([loadTexts(preferences.getState().language, 'first'), finishSso()])
createRoot(root).render(
  <StrictMode>
    <App />
  </StrictMode>,
)
