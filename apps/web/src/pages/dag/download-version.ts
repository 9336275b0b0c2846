import type { BundleFiles, DagView } from '@celeriac/contracts/http'
import { api } from '../../api/client.ts'
import { saveText } from '../../ui/copy-text.ts'

const bytesOf = (content: BundleFiles[string]): Uint8Array<ArrayBuffer> =>
  typeof content === 'string'
    ? new TextEncoder().encode(content)
    : Uint8Array.from(atob(content.base64), (character) => character.codePointAt(0) ?? 0)

/** Saves the document. If its Python steps have files, saves an archive with a folder for each of these steps. */
export async function downloadVersion({ name, version, source, operators }: DagView): Promise<void> {
  const extension = source.trimStart().startsWith('{') ? 'json' : 'yaml'
  const steps = operators.flatMap(({ id, params: { bundle } }) =>
    typeof bundle === 'string' ? [{ id, bundle }] : [],
  )
  if (steps.length === 0) return saveText(`${name}-v${version}.${extension}`, source)
  const files = new Map([[`dag.${extension}`, bytesOf(source)]])
  for (const { id, bundle } of steps)
    for (const [path, content] of Object.entries((await api.getBundle(bundle)).files))
      files.set(`steps/${id.replaceAll(/[^\p{L}\p{N}_-]/gu, '_')}/${path}`, bytesOf(content))
  const { packTar } = await import('modern-tar')
  const archive = await packTar(
    [...files].map(([path, body]) => ({ header: { name: path, size: body.length }, body })),
  )
  const link = document.createElement('a')
  link.href = URL.createObjectURL(new Blob([archive], { type: 'application/x-tar' }))
  link.download = `${name}-v${version}.tar`
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000)
}
