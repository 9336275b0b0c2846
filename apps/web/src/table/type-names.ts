import { useTranslation } from 'react-i18next'

const spellings = [
  ['integer', /^(u?int\d*|integer)$/],
  ['number', /^(float|decimal|double|number)/],
  ['boolean', /^bool/],
  ['date', /^date$/],
  ['datetime', /^(datetime|timestamp)/],
  ['string', /^string$/],
] as const

/** Data sets, outputs and parameters each spell types in their own way. People see one set of words. */
export function useTypeName(): (type: string) => string {
  const { t } = useTranslation('data')
  return (type) => {
    const [name] = spellings.find(([, spelling]) => spelling.test(type)) ?? []
    return name === undefined ? type : t(`type.${name}`)
  }
}
