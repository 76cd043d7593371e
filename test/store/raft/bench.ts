/**
 * Benchmarks the Raft core alone, with three members on one thread and no disk or network: `node dist/test/store/raft/bench.js [proposals]`.
 * Prints one JSON line per case: proposals applied on all members, or reads served, per CPU second. CPU time excludes other load on the
 * machine. The figures are meant for comparing runs.
 */
import { createRandom } from '../../../src/base/random.js'
import { createMemoryStorage, type MemoryStorage } from '../../../src/store/raft/memory-storage.js'
import { createRaftNode, type RaftNode } from '../../../src/store/raft/node.js'
import { confState, type Message } from '../../../src/store/raft/types.js'

const total = Number(process.argv[2] ?? 100_000)

interface Member {
  readonly node: RaftNode
  readonly disk: MemoryStorage
}

function settle(members: readonly Member[]): void {
  const queue: Message[] = []
  for (let progressed = true; progressed;) {
    progressed = false
    for (const { node, disk } of members) {
      while (node.hasReady()) {
        progressed = true
        const ready = node.ready()
        disk.append(ready.entries)
        if (ready.hardState) disk.setHardState(ready.hardState)
        for (const message of ready.messages) queue.push(message)
        for (const message of ready.messagesAfterPersist) queue.push(message)
        node.advance(ready)
      }
    }
    for (const message of queue.splice(0)) members[message.to - 1]?.node.step(message)
  }
}

function cluster(): Member[] {
  const members = [1, 2, 3].map((id) => {
    const disk = createMemoryStorage({ members: confState([1, 2, 3]) })
    return { disk, node: createRaftNode({ id }, disk, createRandom(id)) }
  })
  members[0]?.node.campaign()
  settle(members)
  return members
}

function measure(name: string, batch: number, count: number, act: (node: RaftNode, at: number) => void): void {
  const members = cluster()
  const [leader] = members
  if (!leader) return
  const began = process.cpuUsage()
  for (let at = 0; at < count; at += batch) {
    for (let one = 0; one < batch; one++) act(leader.node, at + one)
    settle(members)
    const applied = leader.node.status().applied
    // Compact the log as a replica would, so that it does not grow without limit.
    if (at % 8192 === 0 && applied > (leader.disk.snapshot()?.index ?? 0)) {
      for (const { disk } of members) {
        disk.createSnapshot(applied, confState([1, 2, 3]), new Uint8Array())
        disk.compact(applied)
      }
    }
  }
  const { user, system } = process.cpuUsage(began)
  console.log(JSON.stringify({ case: name, perCpuSecond: Math.round((count * 1e6) / (user + system)) }))
}

const value = new Uint8Array(256)
for (const batch of [1, 16, 64]) measure(`propose, ${batch} at a time`, batch, total, (node) => void node.propose(value))
for (const batch of [1, 16]) measure(`readIndex, ${batch} at a time`, batch, total / 2, (node, at) => void node.readIndex(String(at)))
