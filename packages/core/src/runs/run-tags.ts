export const maxRunTags = 20
export const runTagRule = '1 to 64 characters, without blanks or commas'

/** Lists of tags are typed and shown with commas or blanks between them, so a tag has neither. */
export const isRunTag = (text: string): boolean => /^[^\s,，\p{C}]{1,64}$/u.test(text)
