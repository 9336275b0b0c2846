import type { BundleFiles, DagView } from '@celeriac/contracts/http'
import { readBundle, readLeniently } from '../../compare/code-files.ts'
import { bundleOf } from '../../document/operator-bundle.ts'
import { saveText } from '../../ui/copy-text.ts'

const bytesOf = (content: BundleFiles[string]): Uint8Array<ArrayBuffer> =>
  typeof content === 'string'
    ? new TextEncoder().encode(content)
    : Uint8Array.from(atob(content.base64), (character) => character.codePointAt(0) ?? 0)

/** Saves the document. If its Python steps have files, saves an archive with a folder for each of these steps. */
export async function downloadDocument(
  name: string,
  source: string,
  kept: Readonly<Record<string, BundleFiles>> = {},
): Promise<void> {
  const extension = source.trimStart().startsWith('{') ? 'json' : 'yaml'
  const steps = [...readLeniently(source).operators.values()].flatMap((operator) => {
    const bundle = bundleOf(operator)
    return bundle === null ? [] : [{ id: operator.id, bundle }]
  })
  if (steps.length === 0) return saveText(`${name}.${extension}`, source)
  const files = new Map([[`dag.${extension}`, bytesOf(source)]])
  for (const { id, bundle } of steps)
    for (const [path, content] of Object.entries(kept[bundle] ?? (await readBundle(bundle))))
      files.set(`steps/${id.replaceAll(/[^\p{L}\p{N}_-]/gu, '_')}/${path}`, bytesOf(content))
  const { packTar } = await import('modern-tar')
  const archive = await packTar(
    [...files].map(([path, body]) => ({ header: { name: path, size: body.length }, body })),
  )
  const link = document.createElement('a')
  link.href = URL.createObjectURL(new Blob([archive], { type: 'application/x-tar' }))
  link.download = `${name}.tar`
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000)
}

export const downloadVersion = ({ name, version, source }: DagView): Promise<void> =>
  downloadDocument(`${name}-v${version}`, source)
