export const rounded = (value: number): number => Number(value.toFixed(2))
