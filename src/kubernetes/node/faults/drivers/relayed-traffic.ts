/**
 * netem's effects without netem. Where a qdisc would queue a packet, nftables forwards it through a veth pair to the packet relay, and
 * puts what comes back on the same link. That is below IP, so conntrack, NAT and NetworkPolicy see each packet as they would without a fault.
 */
import { messageOf } from '../../../../base/errors.js'
import { ip, nft } from '../../network/drivers/commands.js'
import { macOf, parentMac } from '../../network/drivers/node-network.js'
import type { PodNetwork } from '../../network/drivers/pod-network.js'
import { type NftChain, tableUpdate } from '../../network/nftables.js'
import { podInterface } from '../../network/node-tables.js'
import { PacketRelay } from './packet-relay.js'
import { type Peer, resolvePeers } from './peers.js'
import type { FaultScope } from './scope.js'
import { classifyAfterNat, classifyInPod, peersOn, type Traffic } from './traffic.js'

const maxRestarts = 3

/** Numbers queues and veth pairs. The pairs of a relay that has ended take a moment to go, so names are not reused. */
let lastNumber = 0

/** Resolves with the name of the new pair's end in `namespace`. */
async function connect(relay: PacketRelay, queue: number, namespace: string, defer: (undo: () => unknown) => void): Promise<string> {
  const inner = `relay${++lastNumber}`
  const outer = `fault${lastNumber}`
  await ip(relay.namespace, [`link add ${inner} up type veth peer name ${outer}`])
  defer(async () => {
    try {
      await ip(relay.namespace, [`link del ${inner}`])
    } catch (error) {
      // The pair goes with the namespace of either end.
      if (relay.isRunning && !/Cannot find device|No such device/.test(messageOf(error))) throw error
    }
  })
  await relay.request({ type: 'connect', queue, inner, outer })
  await ip(relay.namespace, [`link set ${outer} netns "${namespace}"`])
  await ip(namespace, [`link set ${outer} up`])
  return outer
}

/** `mac` is the link's other end. `oif` compares indexes, so a later link of the same name is left alone: `fwd` would not find it. */
function detour(link: string, mac: string, toRelay: string, classId: string): Record<string, NftChain> {
  return {
    out: { hook: `filter hook egress device "${link}" priority 0`, rules: [`meta priority ${classId} oif "${link}" fwd to "${toRelay}"`] },
    back: { hook: `filter hook ingress device "${toRelay}" priority 0`, rules: [`ether daddr ${mac} fwd to "${link}"`] },
  }
}

/** One pod's queue in one relay process, and everything that leads to it. */
class Diversion {
  readonly #relay: PacketRelay
  readonly #queue = ++lastNumber
  /** The major number 1 belongs to the classes of qdisc.ts. */
  readonly #classId = `${(2 + (this.#queue >> 16)).toString(16)}:${(this.#queue & 0xffff).toString(16)}`
  readonly #scope: FaultScope
  readonly #rules: FaultScope
  readonly #links: FaultScope
  #closed: Promise<void> | undefined

  constructor(relay: PacketRelay, scope: FaultScope) {
    this.#relay = relay
    this.#scope = scope
    this.#rules = scope.part()
    this.#links = scope.part()
  }

  async open(effect: Traffic, peers: readonly Peer[] | undefined, network: PodNetwork): Promise<void> {
    await this.#relay.request({ type: 'open', queue: this.#queue, effects: effect, seed: effect.seed ?? 0 })
    this.#scope.meter.addSource(async () => {
      // close() reports a relay that has failed.
      const hits = await this.#relay.request({ type: 'count', queue: this.#queue }).catch(() => 0)
      this.#scope.meter.hits += hits
    })
    await this.#divertUplink(this.#rules.pod.namespace)
    await this.#rules.addTable(classifyInPod(peers, this.#classId))
    if (!peers) return
    await this.#rules.onEveryNode(network, async (node) => {
      const toRelay = await this.#divertUplink(node.namespace)
      for (const { uid, ip: address } of peersOn(network, node, peers)) {
        const link = podInterface(uid)
        await this.#links
          .addTable(detour(link, macOf(address), toRelay, this.#classId), node.namespace, 'netdev')
          .catch((error: unknown) => {
            // A link that has gone with its pod is not an error.
            if (!/Interface does not exist|No such file or directory/.test(messageOf(error))) throw error
          })
      }
      await this.#rules.addTable(classifyAfterNat(this.#scope.pod.config.ip, peers, this.#classId), node.namespace)
    })
  }

  /** The links stay until the last held packet is back. Idempotent. */
  close(): Promise<void> {
    this.#closed ??= this.#relay
      .request({ type: 'close', queue: this.#queue })
      .catch((error: unknown) => (this.#scope.meter.interruption ??= messageOf(error)))
      .then(() => this.#rules.close())
      .finally(() => this.#relay.request({ type: 'sync' }).catch(() => {}))
      .finally(() => this.#links.close())
      .finally(() => this.#relay.release())
    return this.#closed
  }

  async #divertUplink(namespace: string): Promise<string> {
    const toRelay = await connect(this.#relay, this.#queue, namespace, (undo) => this.#links.defer(undo))
    await this.#links.addTable(detour('eth0', parentMac, toRelay, this.#classId), namespace, 'netdev')
    return toRelay
  }
}

/** If the relay ends, the fault moves to a new one, and its meter records that it was not in force meanwhile. */
export async function relayTraffic(scope: FaultScope, effect: Traffic, network: PodNetwork): Promise<void> {
  const peers = await resolvePeers(effect.peers)
  let current: Diversion | undefined
  let isHealed = false
  async function start(restarts: number): Promise<void> {
    const relay = await PacketRelay.acquire()
    const diversion = new Diversion(relay, scope)
    current = diversion
    await diversion.open(effect, peers, network).catch(async (error: unknown) => {
      await diversion.close()
      throw error
    })
    void relay.ended.then(() => {
      if (isHealed) return
      const restart = () => (restarts < maxRestarts && !isHealed ? start(restarts + 1) : undefined)
      // The interruption already reports a failure here, and traffic then flows without the fault.
      starting = diversion
        .close()
        .then(restart)
        .catch(() => {})
    })
  }
  let starting = start(0)
  await starting
  scope.defer(async () => {
    isHealed = true
    await starting
    await current?.close()
  })
}

/** Rejects with the cause if the relay cannot work on this machine. The trial stays inside the relay's own namespace. */
export async function checkRelay(): Promise<void> {
  const relay = await PacketRelay.acquire()
  try {
    const chains = detour('lo', parentMac, 'lo', '2:1')
    const trial = [...tableUpdate('trial', undefined, { chains, sets: {} }, 'netdev'), 'delete table netdev trial']
    await nft(relay.namespace, trial).catch((error: unknown) => {
      throw new Error(
        `nftables cannot divert packets, which needs Linux 5.17, nft 1.0.1 and the module nft_fwd_netdev: ${messageOf(error)}`,
      )
    })
  } finally {
    await relay.release()
  }
}
