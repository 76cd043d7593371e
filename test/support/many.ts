/** Builds the long lists of the tests of large objects. */

export const many = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index))

/** A different IPv4 address for each index below 2^24. */
export const addressAt = (index: number): string => `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}`

/** Returns a copy of the list that throws once its items have been read `timesMax` times each on average. A quadratic search trips it. */
export function readAtMost<T>(timesMax: number, list: readonly T[]): T[] {
  let left = timesMax * list.length
  return new Proxy([...list], {
    get(target, key, receiver) {
      if (typeof key === 'string' && /^\d/.test(key) && --left < 0) throw new Error(`the list was read more than ${timesMax} times`)
      return Reflect.get(target, key, receiver)
    },
  })
}
