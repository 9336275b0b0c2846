/** A number with at least ten decimals that is no part of a word, a path or a version. */
const longDecimal = /(?<![\w./-])-?\d{1,9}\.\d{10,}(?![\w/]|\.\w)/g

/** Rounds computed figures in a text for display: `0.9166666666666666` gives `0.9167`. */
export const roundFigures = (text: string): string =>
  text.replaceAll(longDecimal, (digits) => {
    const value = Number(digits)
    return String(Number(Math.abs(value) < 1 ? value.toPrecision(4) : value.toFixed(4)))
  })
