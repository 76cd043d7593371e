/** The diagram's horizontal layout: times, lanes and, if there is room, a column of event descriptions. All values are CSS pixels. */

/** The width of the time column. */
export const gutter = 76
export const rowHeight = 20
const descriptionWidth = { preferred: 340, min: 280 }
const laneWidthMin = 72
const labelledLaneWidthMin = 140
const labelsWidth = { preferred: 290, min: 230 }

export interface Layout {
  readonly laneWidth: number
  readonly headHeight: number
  /** Where the description column starts. Without one, each label is beside its event. */
  readonly descriptionX: number | undefined
  /** Whether the lanes are so narrow that their names are slanted. */
  readonly isSlanted: boolean
  readonly isSequence?: true
  /** Where a sequence diagram's labels start, if they are not on the arrows. */
  readonly labelX?: number
}

/** The lanes fill the width and the labels are on the arrows, as in a sequence diagram. `nameChars` is the longest name's length. */
export function sequenceLayoutOf(laneCount: number, width: number, nameChars: number): Layout {
  const laneWidth = Math.max(34, Math.min(240, (width - gutter) / Math.max(1, laneCount)))
  const isSlanted = laneWidth < 56
  return {
    laneWidth,
    headHeight: isSlanted ? 76 : nameChars * 7.5 < laneWidth ? 32 : 48,
    descriptionX: undefined,
    isSlanted,
    isSequence: true,
  }
}

/**
 * A sequence diagram whose labels would cover its arrows: the lanes move together, and the labels get a column. Undefined if the lanes are
 * wide enough as they are, or if no column fits. The last name can reach into the column's heading.
 */
export function narrowLayoutOf(names: readonly string[], width: number): Layout | undefined {
  const room = width - gutter
  const needed = Math.max(28, ...names.slice(0, -1).map((name) => name.length * 9 + 8))
  if (room / names.length >= labelledLaneWidthMin || room - needed * names.length < labelsWidth.min) return undefined
  const laneWidth = Math.max(needed, (room - labelsWidth.preferred) / names.length)
  return {
    laneWidth,
    headHeight: 32,
    descriptionX: undefined,
    labelX: gutter + names.length * laneWidth,
    isSlanted: false,
    isSequence: true,
  }
}

export function layoutOf(laneCount: number, width: number): Layout {
  const lanes = Math.max(1, laneCount)
  const room = width - gutter
  const fitting = Math.min(160, Math.max(104, (room * 0.46) / lanes), (room - descriptionWidth.preferred) / lanes)
  const laneWidth = Math.max(laneWidthMin, fitting)
  if (room - lanes * laneWidth >= descriptionWidth.min)
    return { laneWidth, headHeight: 48, descriptionX: gutter + lanes * laneWidth + 12, isSlanted: false }
  return { laneWidth: Math.max(34, Math.min(170, (room - 40) / lanes)), headHeight: 122, descriptionX: undefined, isSlanted: true }
}
