import { exerciseResultBackend } from '@celeriac/testkit'
import { startDjangoPeer } from './django-peer.ts'

exerciseResultBackend('Django', { hasChords: true, hasForeignSchema: true }, async () => {
  const django = await startDjangoPeer()
  await django.python.ask('migrate')
  return django
})
