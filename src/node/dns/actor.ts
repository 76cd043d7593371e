/**
 * The behaviour of the cluster's DNS: it follows Services, EndpointSlices and Namespaces, answers questions about the
 * cluster's domain out of what it has seen (zone.ts), and hands all others on to the resolvers of the machine. It answers
 * while the API server is away. Pods reach it at the address of the Service kube-system/kube-dns.
 */
import type { Namespace, Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { createClient } from '../../client/client.js'
import { createInformer } from '../../client/informer.js'
import { endpointSlices, namespaces, services } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import { createActorTransport } from '../../client/transport-actor.js'
import type { Behaviour } from '../../kernel/behaviour.js'
import type { Context } from '../../kernel/context.js'
import type { NoProtocol } from '../../kernel/protocol.js'
import { type Answer, onlyCode } from './message.js'
import type { NameSockets, Query } from './sockets.js'
import { answerOf, canonicalAddress, serviceNameLabel, type ZoneSource } from './zone.js'

export interface DnsConfig {
  /** Where it listens, by UDP and TCP. */
  readonly ip: string
  readonly port: number
  /** The cluster's domain: cluster.local. */
  readonly domain: string
  /** Path of a joined node's kubeconfig. Without it the API is reached by messages. */
  readonly kubeconfig?: string
}

export interface DnsPorts {
  sockets(config: DnsConfig, context: Context): NameSockets
  /** How it reaches the API; default: messages to the actor 'apiserver'. */
  transport?(config: DnsConfig, context: Context): Transport
}

/** An address that is still its predecessor's, or a stranger's, is tried again after so long. */
const retryMsMin = 50
const retryMsMax = 5_000
/** Questions that come before the first lists are there wait so long; then whoever asked tries again. */
const patienceMs = 4_000
/** An alias of an alias, and so on. */
const aliasesMax = 8

export const dnsActor: Behaviour<NoProtocol, DnsConfig, DnsPorts> = {
  role: 'dns',
  init(context, config, ports) {
    const transport = ports.transport?.(config, context) ?? createActorTransport(context)
    const sockets = ports.sockets(config, context)
    const { source, synced } = followCluster(context, transport)
    const counted = context.metrics.counter('dns_requests_total', 'DNS queries received')
    let isListening = false

    async function answer(query: Query): Promise<Answer | Uint8Array> {
      counted.add(1)
      if (!(await withinPatience(context, synced))) return onlyCode('SERVFAIL')
      const own = answerOf(config.domain, source, query.question)
      return own ? followed(own, query.question.type) : ((await sockets.forward(query)) ?? onlyCode('SERVFAIL'))
    }
    /** With the records of the name that an alias leads to. */
    async function followed(first: Answer, type: string): Promise<Answer> {
      let found = first
      for (let i = 0; i < aliasesMax; i++) {
        const last = found.answers.at(-1)?.data
        if (last?.type !== 'CNAME' || type === 'CNAME' || type === 'ANY') return found
        const question = { name: last.target, type }
        const own = answerOf(config.domain, source, question)
        const next = own ?? (await sockets.ask(question)) ?? onlyCode('SERVFAIL')
        found = { ...next, authoritative: true, answers: [...found.answers, ...next.answers] }
        if (!own) return found
      }
      return onlyCode('SERVFAIL')
    }
    async function listen(): Promise<void> {
      for (let retryMs = retryMsMin; !context.signal.aborted; retryMs = Math.min(retryMs * 2, retryMsMax))
        try {
          await sockets.serve(config, answer)
          isListening = true
          context.problem?.('listen', undefined)
          return
        } catch (error) {
          // Taken for a moment is how it looks when the predecessor has just died.
          if (retryMs >= 1_000) context.problem?.('listen', `Cannot listen for DNS queries; retrying: ${messageOf(error)}`)
          await sleep(context.clock, retryMs, context.signal).catch(() => {})
        }
    }
    context.spawn('listen', listen)
    return {
      inspect: () => ({ listening: isListening, address: `${config.ip}:${config.port}`, domain: config.domain }),
      terminate: () => sockets.close(),
    }
  },
}

/** Whether it came about in time. */
function withinPatience({ clock }: Context, event: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.after(patienceMs, () => resolve(false))
    event.then(() => {
      timer.cancel()
      resolve(true)
    })
  })
}

/** What the zone reads, kept up to date. */
function followCluster(context: Context, transport: Transport): { readonly source: ZoneSource; readonly synced: Promise<unknown> } {
  const client = createClient({ transport, clock: context.clock, userAgent: 'coredns' })
  const known = createInformer<Service>(context, client, services, {
    indexes: { address: ({ spec }) => (spec?.clusterIPs ?? []).flatMap((one) => canonicalAddress(one) || []) },
  })
  const slices = createInformer<EndpointSlice>(context, client, endpointSlices, {
    indexes: {
      service: ({ metadata }) => [`${metadata.namespace}/${metadata.labels?.[serviceNameLabel]}`],
      address: ({ endpoints }) => [...new Set((endpoints ?? []).flatMap((one) => one.addresses.map(canonicalAddress)))],
    },
  })
  const spaces = createInformer<Namespace>(context, client, namespaces, { select: { metadataOnly: true } })
  const informers = [known, slices, spaces]
  for (const informer of informers) context.spawn(informer.resource.resource, () => informer.run())
  return {
    synced: Promise.all(informers.map((informer) => informer.synced())),
    source: {
      hasNamespace: (name) => spaces.cache.get(name) !== undefined,
      service: (namespace, name) => known.cache.get(`${namespace}/${name}`),
      slices: (namespace, service) => slices.cache.byIndex('service', `${namespace}/${service}`),
      servicesAt: (address) => known.cache.byIndex('address', address),
      slicesAt: (address) => slices.cache.byIndex('address', address),
    },
  }
}
