/** ComponentStatus: read-only and computed on each request. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { componentStatusRow } from '../../printers/cluster.js'
import type { ComponentStatus } from '../../types/core-v1.js'

export const componentStatusStrategy: Strategy<ComponentStatus> = { ...tablePrinter('ComponentStatus', componentStatusRow) }
