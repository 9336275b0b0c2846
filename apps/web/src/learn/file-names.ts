export const fileTypes = [
  '.csv',
  '.tsv',
  '.txt',
  '.xlsx',
  '.jsonl',
  '.ndjson',
  '.parquet',
  '.gz',
  '.zip',
  'text/csv',
]

/** `wine quality.v2.csv` → `wine quality.v2` */
export const nameOfFile = ({ name }: { readonly name: string }): string =>
  name.replace(/\.[a-z]+(\.gz|\.zip)?$/i, '').slice(0, 200)

/** Only what differs, and only columns that the file has: the server refuses others. */
export const renamed = (
  names: Readonly<Record<string, string>>,
  header: readonly string[],
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(names)
      .map(([column, name]) => [column, name.trim()] as const)
      .filter(
        ([column, name]) =>
          name !== '' && name !== column && (header.length === 0 || header.includes(column)),
      ),
  )
