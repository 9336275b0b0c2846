export const splitWords = (search: string): readonly string[] => search.toLowerCase().match(/\S+/g) ?? []

/** Chinese has no spaces, so a typed phrase may contain the term. Other terms match from the start of a word. */
export const matchesTerm = (word: string, term: string): boolean =>
  /\p{Script=Han}/u.test(term) ? word.includes(term) || term.includes(word) : ` ${term}`.includes(` ${word}`)

const spaceWords = (text: string): string => ` ${text.toLowerCase().replaceAll(/[^\p{L}\p{N}]+/gu, ' ')} `
export const hasWord = (text: string, word: string): boolean => spaceWords(text).includes(` ${word} `)
/** Whether a word of the text starts like this, so that "round" does not find "around". Chinese matches anywhere. */
export const startsWord = (text: string, word: string): boolean =>
  /^[a-z]+$/.test(word) ? spaceWords(text).includes(` ${word}`) : text.includes(word)

/** Jobs that need no operator. Each has a sentence below `advice` in the texts. */
const topics = [
  ['chart', 'charts plots graphs visualize visualise 图表 画图 绘图 可视化'],
  ['download', 'excel xlsx spreadsheet download export 下载 导出 电子表格'],
  ['notify', 'emails e-mail mail slack teams notify notifications alerts 邮件 通知 告警'],
  ['schedule', 'schedule cron daily trigger 定时 调度 每天'],
  ['branch', 'if else branch switch condition 条件 分支'],
  ['loop', 'loop each foreach repeat iterate 循环 遍历'],
] as const

export function findAdvice(search: string): (typeof topics)[number][0] | undefined {
  const words = splitWords(search)
  // The first letters of a word would match too many topics.
  const isMeant = (term: string): boolean =>
    words.some((word) => word.length >= Math.min(4, term.length) && matchesTerm(word, term))
  return topics.find(([, terms]) => terms.split(' ').some(isMeant))?.[0]
}
