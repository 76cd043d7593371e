/** The seeds of a sweep. A numeric seed is incremented. Any other gets the suffix /1, /2 and so on. */
export const seedAt = (first: string, index: number): string =>
  /^-?\d+$/.test(first) ? String(BigInt(first) + BigInt(index)) : index === 0 ? first : `${first}/${index}`
