/** Builds a pod's /etc/resolv.conf from dnsPolicy and dnsConfig, as upstream does (pkg/kubelet/network/dns/dns.go). */
import { wantsClusterDns } from '../../api/pods/cluster-dns.js'
import type { Pod } from '../../api/types/core-v1.js'

/** A parsed resolv.conf. */
export interface ResolvConf {
  readonly nameservers: readonly string[]
  readonly searches: readonly string[]
  /** Values by name. An option without a value has ''. */
  readonly options: ReadonlyMap<string, string>
}

/** The C library's MAXNS and upstream's MaxDNSSearchPaths. */
const nameserversMax = 3
const searchesMax = 32

const empty: ResolvConf = { nameservers: [], searches: [], options: new Map() }

/** Parses resolv.conf(5). The last `search` or `domain` line wins. */
export function parseResolvConf(text: string): ResolvConf {
  const nameservers: string[] = []
  const options = new Map<string, string>()
  let searches: readonly string[] = []
  for (const line of text.split('\n')) {
    const [keyword, ...values] = line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/)
    if (keyword === 'nameserver' && values[0]) nameservers.push(values[0])
    else if (keyword === 'search' || keyword === 'domain') searches = values.filter((one) => one !== '.')
    else if (keyword === 'options')
      for (const option of values) {
        const colon = option.indexOf(':')
        options.set(colon < 0 ? option : option.slice(0, colon), colon < 0 ? '' : option.slice(colon + 1))
      }
  }
  return { nameservers, searches, options }
}

export interface ClusterNames {
  /** The address of the cluster DNS. If undefined, pods get the host's resolvers. */
  readonly clusterDns: string | undefined
  /** Usually cluster.local. */
  readonly clusterDomain: string
  /** Replaces the host's loopback, link-local and IPv6 resolvers, which a pod cannot reach from its own network namespace. */
  readonly hostResolver?: string | undefined
}

/** Returns a pod's resolver configuration. `host` is the host's. */
export function podResolvConf(pod: Pod, host: ResolvConf, { clusterDns, clusterDomain, hostResolver }: ClusterNames): ResolvConf {
  const isCluster = clusterDns !== undefined && wantsClusterDns(pod)
  const { nameservers, searches, options } = isCluster
    ? {
        nameservers: [clusterDns],
        searches: [...clusterSearches(pod, clusterDomain), ...host.searches],
        options: new Map([['ndots', '5']]),
      }
    : pod.spec?.dnsPolicy === 'None'
      ? empty
      : { ...host, nameservers: host.nameservers.map((ip) => (hostResolver && /^127\.|^169\.254\.|:/.test(ip) ? hostResolver : ip)) }
  const { dnsConfig = {} } = pod.spec ?? {}
  const own = (dnsConfig.options ?? []).flatMap(({ name, value }): [string, string][] => (name ? [[name, value ?? '']] : []))
  return {
    nameservers: [...new Set([...nameservers, ...(dnsConfig.nameservers ?? [])])].slice(0, nameserversMax),
    searches: [...new Set([...searches, ...(dnsConfig.searches ?? [])])].slice(0, searchesMax),
    options: new Map([...options, ...own]),
  }
}

/** Returns the cluster's search domains for a pod. */
export function clusterSearches({ metadata }: Pod, clusterDomain: string): string[] {
  return [`${metadata.namespace}.svc.${clusterDomain}`, `svc.${clusterDomain}`, clusterDomain]
}

export function formatResolvConf({ nameservers, searches, options }: ResolvConf): string {
  const lines = [
    ...(searches.length > 0 ? [`search ${searches.join(' ')}`] : []),
    ...nameservers.map((one) => `nameserver ${one}`),
    ...(options.size > 0 ? [`options ${[...options].map(([name, value]) => (value === '' ? name : `${name}:${value}`)).join(' ')}`] : []),
  ]
  return `${lines.join('\n')}\n`
}
