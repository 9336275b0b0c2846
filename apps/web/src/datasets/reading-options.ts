import type { DatasetReadingView, ReadingOptions } from '@celeriac/contracts/http'

export type OptionName = keyof ReadingOptions

/** The options of an upload as a form holds them. An option that repeats has one value on each line. */
export type OptionTexts = Readonly<Partial<Record<string, string>>>

/** An empty value still takes a line, since `null_tokens=` is not the same as no option. */
export function textsOf(options: DatasetReadingView['options']): OptionTexts {
  const valuesOf = (name: string) =>
    options.filter((option) => option.name === name).map(({ value }) => value)
  return Object.fromEntries(options.map(({ name }) => [name, valuesOf(name).join('\n') || '\n']))
}

export const isRepeated = (name: string): boolean => name === 'null_tokens' || name === 'types'

/** The options that were given, with those that settle a doubt. */
export const withChoice = (
  given: DatasetReadingView['options'],
  choice: DatasetReadingView['options'],
): OptionTexts =>
  textsOf([
    ...given.filter(
      (old) =>
        !choice.some(({ name, value }) => name === old.name && (!isRepeated(name) || value === old.value)),
    ),
    ...choice,
  ])

export const isWorkbook = (file: { readonly name: string } | null): boolean =>
  /\.xlsx$/i.test(file?.name ?? '')

const onlyForText = new Set(['encoding', 'delimiter', 'quote', 'escape', 'short_rows', 'member'])

/** The server refuses an option that means nothing for the file, as when a workbook replaces a CSV file. */
export const appliesTo = (file: { readonly name: string } | null, option: string): boolean =>
  isWorkbook(file)
    ? !onlyForText.has(option)
    : option !== 'sheet' || !/\.(csv|tsv|txt)$/i.test(file?.name ?? '')

export const queryOf = (texts: OptionTexts): Record<string, string[]> =>
  Object.fromEntries(
    Object.entries(texts).map(([name, text = '']) => [
      name,
      text === '' ? [] : text.split('\n').filter((value) => value !== '' || name === 'null_tokens'),
    ]),
  )

/** The options that decide what the columns are called. Invalid values are left for the upload to reject. */
export function headerOptionsOf(texts: OptionTexts): ReadingOptions {
  const text = (name: OptionName): string | undefined => texts[name] || undefined
  const count = (name: OptionName): number | undefined =>
    /^\d+$/.test(texts[name] ?? '') ? Number(texts[name]) : undefined
  return {
    encoding: text('encoding'),
    delimiter: text('delimiter'),
    quote: text('quote') as ReadingOptions['quote'],
    decimal: text('decimal') as ReadingOptions['decimal'],
    header: text('header') !== 'false',
    header_rows: count('header_rows'),
    skip_rows: count('skip_rows'),
  }
}
