/** The Tables that an older release prints differently (pkg/printers/internalversion/printers.go). */
import { type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import type { Strategy } from '../kind.js'
import type { Node, ServiceAccount } from '../types/core-v1.js'
import { createdAgo, type Row, tablePrinter } from './cells.js'
import { nodeRow } from './cluster.js'

const serviceAccountRow: Row<ServiceAccount> = (account, now) => [
  account.metadata.name,
  account.secrets?.length ?? 0,
  createdAgo(account, now),
]

/** The kernel version, which is the last cell but one, has no architecture. */
const olderNodeRow: Row<Node> = (node, now) => nodeRow(node, now).with(-2, node.status?.nodeInfo?.kernelVersion || '<unknown>')

/** By core kind: the last minor release that prints this row. */
const rows: Readonly<Record<string, { readonly until: number; readonly row: Row<never> }>> = {
  ServiceAccount: { until: 34, row: serviceAccountRow },
  Node: { until: 35, row: olderNodeRow },
}

export function withPrinterOf(version: KubernetesVersion, kind: string, strategy: Strategy): Strategy {
  const older = rows[kind]
  if (!older || minorOf(version) > older.until) return strategy
  return { ...strategy, ...(tablePrinter(kind, older.row, version) as Strategy) }
}
