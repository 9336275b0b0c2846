/** The sidecar of a Files or an Object output. */
export interface StoredSidecar {
  readonly name?: string
  readonly is_folder?: boolean
  readonly bytes?: number
  readonly file_count?: number
  /** The names and sizes of the first files. */
  readonly listing?: readonly (readonly [string, number])[]
  /** Only an Object has this and the following fields. */
  readonly class_name?: string
  readonly versions?: Readonly<Record<string, string>>
}

/** The name of the download. A folder comes as an archive. */
export const storedFileName = ({ name = 'output', is_folder: isFolder }: StoredSidecar): string =>
  isFolder === true ? `${name}.tar` : name
