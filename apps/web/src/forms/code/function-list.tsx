import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import forms from '../forms.module.css'
import styles from './code.module.css'
import { expressionFunctions } from './sql-words.ts'

const examples = {
  if: "if(delay > 15, 'late', 'on time')",
  coalesce: 'coalesce(paid, 0)',
  nullif: 'nullif(age, -1)',
  abs: 'abs(balance)',
  sign: 'sign(balance)',
  round: 'round(price, 2)',
  floor: 'floor(price)',
  ceil: 'ceil(price)',
  sqrt: 'sqrt(area)',
  power: 'power(side, 2)',
  ln: 'ln(income)',
  least: 'least(price, 100)',
  greatest: 'greatest(delay, 0)',
  concat: "concat(city, ' ', country)",
  length: 'length(code)',
  lower: 'lower(city)',
  upper: 'upper(city)',
  trim: 'trim(city)',
  left: 'left(code, 3)',
  right: 'right(code, 3)',
  substring: 'substring(code, 2, 3)',
  replace: "replace(phone, '-', '')",
  contains: "contains(note, 'late')",
  starts_with: "starts_with(code, 'N')",
  split_part: "split_part(email, '@', 2)",
  regexp_extract: "regexp_extract(note, '[0-9]+')",
  year: 'year(opened)',
  month: 'month(opened)',
  isodow: 'isodow(opened)',
  hour: 'hour(opened)',
  date_diff: "date_diff('day', opened, closed)",
  date_trunc: "date_trunc('month', opened)",
  make_date: 'make_date(2026, 1, 31)',
  strftime: "strftime(opened, '%Y-%m')",
  strptime: "strptime(note, '%d.%m.%Y')",
}

const hasExample = (name: string): name is keyof typeof examples => Object.hasOwn(examples, name)
const names = [...new Set([...Object.keys(examples), ...expressionFunctions])]

/** The functions of expressions. The common ones come first, each with an example that a click inserts. */
export function FunctionList({ onInsert }: { readonly onInsert: (text: string) => void }) {
  const { t } = useTranslation('forms')
  const [search, setSearch] = useState('')
  const found = names
    .map((name) =>
      hasExample(name)
        ? { text: examples[name], about: t(`functions.${name}`) }
        : { text: `${name}()`, about: '' },
    )
    .filter(({ text, about }) => `${text} ${about}`.toLowerCase().includes(search.trim().toLowerCase()))
  return (
    <div className={styles['functions']} role="group" aria-label={t('code.functions')}>
      <input
        type="search"
        className={forms['input']}
        aria-label={t('code.searchFunctions')}
        placeholder={t('code.searchFunctions')}
        value={search}
        onChange={({ target }) => setSearch(target.value)}
      />
      <h3>{t('code.functions')}</h3>
      {found.map(({ text, about }) => (
        <button key={text} type="button" onClick={() => onInsert(text)}>
          {text} <small>{about}</small>
        </button>
      ))}
    </div>
  )
}
