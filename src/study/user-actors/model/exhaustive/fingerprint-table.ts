/** Numbers 64-bit fingerprints from 0, in the order of their first use. A Map would need a string or a BigInt for each. */
export class FingerprintTable {
  size = 0
  /** A hash table with linear probing. Each entry is three words: the fingerprint's halves, and its number plus 1, or 0 if empty. */
  #entries = new Int32Array(3 * 1024)

  numberOf(high: number, low: number): number {
    const known = this.#entries[this.#find(high, low) + 2] as number
    if (known > 0) return known - 1
    if (this.size * 2 >= this.#entries.length / 3) this.#grow()
    this.#put(high, low, ++this.size)
    return this.size - 1
  }

  #find(high: number, low: number): number {
    const entries = this.#entries
    let at = 3 * (low & (entries.length / 3 - 1))
    while (entries[at + 2] !== 0 && (entries[at] !== high || entries[at + 1] !== low)) at = (at + 3) % entries.length
    return at
  }

  #put(high: number, low: number, value: number): void {
    const at = this.#find(high, low)
    this.#entries[at] = high
    this.#entries[at + 1] = low
    this.#entries[at + 2] = value
  }

  #grow(): void {
    const old = this.#entries
    this.#entries = new Int32Array(old.length * 2)
    for (let at = 0; at < old.length; at += 3)
      if (old[at + 2] !== 0) this.#put(old[at] as number, old[at + 1] as number, old[at + 2] as number)
  }
}
