/**
 * Serves /debug/api_priority_and_fairness/dump_*: tables of the current levels, queues and requests
 * (apiserver/pkg/util/flowcontrol/apf_controller_debug.go).
 */
import { formatTime } from '../../api/meta/time.js'
import type { HandlerResult } from '../pipeline/request.js'
import type { Level } from './level.js'

/** Returns undefined for an unknown name. */
export function dumpOf(name: string, levels: readonly Level[]): HandlerResult | undefined {
  const sorted = [...levels].sort((a, b) => (a.name < b.name ? -1 : 1))
  switch (name) {
    case 'dump_priority_levels':
      return table(priorityLevels(sorted))
    case 'dump_queues':
      return table(queues(sorted))
    case 'dump_requests':
      return table(requests(sorted))
    default:
      return undefined
  }
}

function priorityLevels(levels: readonly Level[]): string[][] {
  const head = [
    'PriorityLevelName',
    'ActiveQueues',
    'IsIdle',
    'IsQuiescing',
    'WaitingRequests',
    'ExecutingRequests',
    'DispatchedRequests',
    'RejectedRequests',
    'TimedoutRequests',
    'CancelledRequests',
  ]
  const rows = levels.map(({ name, isExempt, set }) => {
    if (isExempt) return [name, ...Array.from({ length: 9 }, () => '<none>')]
    const { dispatched, rejected, timedOut, cancelled } = set.counts
    const active = set.inspect().filter(({ waiting, executing }) => waiting.length + executing > 0).length
    const isIdle = set.waiting + set.executing === 0
    return [name, active, isIdle, false, set.waiting, set.executing, dispatched, rejected, timedOut, cancelled].map(String)
  })
  return [head, ...rows]
}

function queues(levels: readonly Level[]): string[][] {
  const head = ['PriorityLevelName', 'Index', 'PendingRequests', 'ExecutingRequests', 'SeatsInUse', 'NextDispatchR']
  const rows = levels.flatMap(({ name, set }) =>
    set
      .inspect()
      .map(({ index, waiting, executing, next }) =>
        [name, index, waiting.length, executing, executing, `${(next / 1000).toFixed(8)}ss`].map(String),
      ),
  )
  return [head, ...rows]
}

function requests(levels: readonly Level[]): string[][] {
  const head = ['PriorityLevelName', 'FlowSchemaName', 'QueueIndex', 'RequestIndexInQueue', 'FlowDistingsher', 'ArriveTime', 'InitialSeats']
  const rows = levels.flatMap(({ name, set }) =>
    set
      .inspect()
      .flatMap(({ index, waiting }) =>
        waiting.map(({ schema, flow, arrivedAt }, i) => [name, schema, index, i, flow, formatTime(arrivedAt), 1].map(String)),
      ),
  )
  return [head, ...rows]
}

/** Imitates Go's tabwriter: cells end in a comma and are padded to the width of their column. */
function table(rows: readonly (readonly string[])[]): HandlerResult {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => (row[column] ?? '').length)))
  const lines = rows.map((row) => row.map((cell, i) => (i < row.length - 1 ? `${cell},`.padEnd((widths[i] ?? 0) + 2) : cell)).join(''))
  return {
    type: 'bytes',
    code: 200,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
    body: new TextEncoder().encode(`${lines.join('\n')}\n`),
  }
}
