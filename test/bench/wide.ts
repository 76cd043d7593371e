/**
 * `wide [ROW...]` times the control plane's features, each at a small size and at ten times that, in a new cluster for each row. Both
 * sides have three synced replicas of the store and ten nodes without programs. wide-nodes.ts has the rows that need running pods.
 */
import { publish } from '../../src/cli/local-clusters/publish.js'
import { createCluster } from '../../src/library/index.js'
import { peerDirectory, startPeer } from './peer.js'
import { controlPlaneRows } from './wide/control-plane-rows.js'
import { sideOf } from './wide/side.js'
import { startStandInNodes } from './wide/stand-in-nodes.js'
import { chosen, reportRows, timesOf } from './wide/table.js'

const nodes = 10

async function onTroupe(row): Promise<number[]> {
  await using cluster = await createCluster({ name: `wide-${process.pid}`, nodes, runtime: 'sim', fsync: true })
  const { withdraw } = await publish(cluster, { name: cluster.name, ephemeral: true, startedAt: Date.now() }, () => process.exit(1))
  const side = await sideOf(cluster)
  return await timesOf(row, { ...side, cluster })
    .finally(side.close)
    .finally(withdraw)
}

async function onUpstream(row): Promise<number[]> {
  const serverFlags = { 'disable-admission-plugins': 'TaintNodesByCondition' }
  await using peer = await startPeer({ controllers: '*,-node-lifecycle-controller', serverFlags })
  const side = await sideOf(peer)
  const stopNodes = await startStandInNodes(side, nodes)
  return await timesOf(row, side).finally(stopNodes).finally(side.close)
}

const results = []
for (const row of chosen(controlPlaneRows, process.argv.slice(2))) {
  const ours = await onTroupe(row)
  const theirs = peerDirectory && !row.isOwn ? await onUpstream(row) : undefined
  process.stderr.write(
    `${row.name}: ${ours.map(Math.round).join(', ')} ms${theirs ? `; upstream ${theirs.map(Math.round).join(', ')}` : ''}\n`,
  )
  results.push({ row, ours, theirs })
}
reportRows('wide', results)
