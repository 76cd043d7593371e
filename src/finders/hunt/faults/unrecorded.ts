/**
 * Recognises the points (faults at one place) between a write to the outside service and the API write that records it, where an operator
 * can lose track of a resource. An error of the outside write counts too, because the operator may then record what did not happen. The
 * hunt uses this to rank its points.
 */
import type { Write } from '../recording.js'
import type { HuntFault, Point } from '../types.js'
import { callAt } from './call-places.js'
import type { Learned } from './fault.js'
import { writeAt } from './places.js'

const afterCall: readonly HuntFault[] = ['crash-after', 'lost-response']
const beforeWrite: readonly HuntFault[] = ['crash-before', 'api-error', 'conflict']

export function createUnrecordedTest(learned: Learned): (point: Point) => boolean {
  const [run] = learned.runs
  const records = recordingWrites(learned)
  return (point) => {
    if (!('request' in point)) return false
    if ('through' in point) return true
    if (point.service) return afterCall.includes(point.fault) || (point.fault === 'api-error' && callAt(point, run)?.isWrite === true)
    return beforeWrite.includes(point.fault) && records.some((write) => write === writeAt(point, run))
  }
}

/**
 * Returns the API writes that record an outside resource: the first after each write to the service. If hunt sees the outside only through
 * --check, it assumes the first status write of each change.
 */
function recordingWrites({ runs: [{ calls, writes, changes }], testbed }: Learned): Write[] {
  if (testbed.service)
    return calls.flatMap(({ isWrite, change, writesBefore }) =>
      writes.slice(writesBefore, writesBefore + 1).filter((write) => isWrite && write.change === change),
    )
  const firstStatus = (change: number): Write[] => writes.filter((one) => one.change === change && one.request.subresource === 'status')
  return testbed.settings.check ? changes.flatMap((_, i) => firstStatus(i + 1).slice(0, 1)) : []
}
