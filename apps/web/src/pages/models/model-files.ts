/** A file as it is, and the files of a chosen folder as a tar archive. */
export async function packModel(files: readonly File[]): Promise<Blob> {
  const [first] = files
  if (first !== undefined && folderOf(first) === '') return first
  const { createTarPacker } = await import('modern-tar')
  const { readable, controller } = createTarPacker()
  const pack = async (): Promise<void> => {
    for (const file of files)
      await file.stream().pipeTo(controller.add({ name: file.webkitRelativePath, size: file.size }))
    controller.finalize()
  }
  const [archive] = await Promise.all([new Response(readable).blob(), pack()])
  return archive
}

/** Empty for a file that was chosen by itself. */
export const folderOf = (file: File): string => file.webkitRelativePath.split('/')[0] ?? ''

/** A wrong click must not send a whole project to the server. */
export const lacksMlmodel = (files: readonly File[]): boolean =>
  files.some((file) => folderOf(file) !== '') &&
  !files.some((file) => file.webkitRelativePath === `${folderOf(file)}/MLmodel`)
