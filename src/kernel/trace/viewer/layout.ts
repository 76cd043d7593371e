/** The diagram's horizontal layout: times, lanes and labels. Labels have a column, so that they cover no arrow. All values are CSS pixels. */

/** The width of the time column. */
export const gutter = 76
export const rowHeight = 20
const laneWidths = { min: 24, max: 150 }
const labelsWidth = { preferred: 290, min: 230, share: 0.55 }
/** An estimate of a name's width, for each character. */
const charWidth = 8
/** In radians. */
export const slant = 0.66

export interface Layout {
  readonly laneWidth: number
  readonly headHeight: number
  /** Where the labels start. Lanes that do not fit before it can be scrolled. */
  readonly labelX: number
  /** Whether the lanes are so narrow that their names are slanted. */
  readonly isSlanted: boolean
}

/** With `hasTwoLines`, there is room under each name for its second half or a Raft role. */
export function layoutOf(names: readonly string[], width: number, hasTwoLines: boolean): Layout {
  const lanes = Math.max(1, names.length)
  const room = width - gutter
  const roomMax = Math.max(room / 3, room - labelsWidth.min)
  const preferred = Math.min(laneWidths.max, (room - Math.max(labelsWidth.preferred, room * labelsWidth.share)) / lanes)
  // On one line, the last name can reach into the labels' heading.
  const upright = hasTwoLines ? 80 : widthOf(names.slice(0, -1)) + 10
  const isSlanted = upright > preferred && upright * lanes > Math.min(roomMax, room * 0.6)
  const laneWidth = Math.max(laneWidths.min, preferred, isSlanted ? 0 : upright)
  const namesHeight = isSlanted ? Math.min(106, 20 + widthOf(names) * Math.sin(slant)) : 32
  return {
    laneWidth,
    headHeight: Math.round(namesHeight) + (hasTwoLines ? 16 : 0),
    labelX: gutter + Math.min(roomMax, lanes * laneWidth) + 6,
    isSlanted,
  }
}

const widthOf = (names: readonly string[]): number => charWidth * Math.max(0, ...names.map(({ length }) => length))
