/** A set of integers whose memory grows with the gaps between them, and not with their number. */
export class RangeSet {
  /** In ascending order. No two touch. */
  readonly ranges: { first: number; last: number }[] = []

  has(value: number): boolean {
    const range = this.ranges.findLast(({ first }) => first <= value)
    return range !== undefined && value <= range.last
  }

  add(value: number): void {
    if (this.has(value)) return
    const at = this.ranges.findLastIndex(({ first }) => first < value) + 1
    const before = this.ranges[at - 1]
    const after = this.ranges[at]
    const joinsAfter = after?.first === value + 1
    const last = joinsAfter ? after.last : value
    if (joinsAfter) this.ranges.splice(at, 1)
    if (before?.last === value - 1) before.last = last
    else this.ranges.splice(at, 0, { first: value, last })
  }
}
