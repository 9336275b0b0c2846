import { useMemo } from 'react'
import type { Editor } from '../../canvas/editor-state.ts'

export interface Files {
  readonly open: () => void
  readonly download: () => void
}

/** Documents as files of the computer. */
export const useFiles = (editor: Editor, name: string | null, onOpen: (text: string) => void): Files =>
  useMemo(
    () => ({
      open() {
        const input = document.createElement('input')
        input.type = 'file'
        input.accept = '.yaml,.yml,.json,text/yaml'
        input.addEventListener('change', () => {
          void input.files?.[0]?.text().then(onOpen)
        })
        input.click()
      },
      download() {
        const { text, document: own } = editor.store.getState()
        const link = document.createElement('a')
        const address = URL.createObjectURL(new Blob([text ?? ''], { type: 'text/yaml' }))
        link.href = address
        link.download = `${(own.name ?? name ?? 'dag').replaceAll(/[\\/:*?"<>|]/g, '_')}.yaml`
        link.click()
        URL.revokeObjectURL(address)
      },
    }),
    [editor, name, onOpen],
  )
