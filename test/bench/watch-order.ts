/** The share of creations whose watch event has arrived by the end of their response, beside `--baseline DIR` and `--peer DIR`. */

import { entryIn } from './checkout.js'
import { accessOf, ask, connect, connectAll } from './client.js'
import { connectHttp2 } from './client-http2.js'
import { peerDirectory, startPeer } from './peer.js'
import { reportRatio } from './report.js'
import { configMap, pathOf } from './requests.js'

const bench = 'watch-order'
const creations = 800
const path = pathOf('default')
const baseline = process.env['TROUPE_BENCH_BASELINE']
const layouts = [
  { name: 'one HTTP/2 connection', connector: connectHttp2, isShared: true, writers: 1 },
  { name: 'one HTTP/2 connection, 16 in flight', connector: connectHttp2, isShared: true, writers: 16 },
  { name: 'two HTTP/2 connections', connector: connectHttp2, isShared: false, writers: 1 },
  { name: 'two HTTP/1.1 connections', connector: async (access) => connect(access), isShared: false, writers: 1 },
]
let names = 0

async function shareFirst(kubeconfig: string, { connector, isShared, writers }): Promise<number> {
  const connections = await connectAll(accessOf(kubeconfig), isShared ? 1 : 2, connector)
  const writing = connections[0]
  const seen = new Set<string>()
  const { metadata } = JSON.parse(String(await ask(writing, 'GET', `${path}?limit=1`)))
  await connections.at(-1).watch(`${path}?watch=1&resourceVersion=${metadata.resourceVersion}`, (name) => seen.add(name))
  let first = 0
  const write = async (): Promise<void> => {
    for (let i = 0; i < creations / writers; i++) {
      const name = `cm-${names++}`
      await ask(writing, 'POST', path, configMap(name))
      if (seen.has(name)) first++
    }
  }
  await Promise.all(Array.from({ length: writers }, write))
  for (const connection of connections) connection.close()
  return first / creations
}

const troupeAt = (entry: URL) => async (replicas: number) =>
  (await import(entry.href)).createCluster({ runtime: 'sim', nodes: 0, replicas })
const servers = {
  Troupe: troupeAt(new URL('../../src/library/index.js', import.meta.url)),
  ...(baseline && { baseline: troupeAt(entryIn(baseline)) }),
  ...(peerDirectory && { upstream: (members: number) => startPeer({ members }) }),
}

for (const [server, start] of Object.entries(servers))
  for (const replicas of [1, 3]) {
    await using running = await start(replicas)
    for (const layout of layouts)
      reportRatio(bench, `events first: ${server}, store of ${replicas}, ${layout.name}`, await shareFirst(running.kubeconfig, layout))
  }
