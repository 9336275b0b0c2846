import { useTranslation } from 'react-i18next'

const spellings = [
  ['integer', /^(u?int\d*|integer)$/],
  ['number', /^(float|decimal|double|number|numeric)/],
  ['boolean', /^bool/],
  ['date', /^date(32.*)?$/],
  ['datetime', /^(datetime|timestamp)/],
  ['string', /^(large_)?string$/],
] as const

export const classifyType = (type: string) => spellings.find(([, spelling]) => spelling.test(type))?.[0]

/** Data sets, outputs and parameters each spell types in their own way. People see one set of words. */
export function useTypeName(): (type: string) => string {
  const { t } = useTranslation('data')
  return (type) => {
    const name = classifyType(type)
    return name === undefined ? type : t(`type.${name}`)
  }
}
