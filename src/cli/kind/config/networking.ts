/** The API server's address, the published ports, and the network add-ons that kubeadm installs. components.ts has the subnets. */
import { isIPv6 } from 'node:net'
import { getOwn } from '../../../base/records.js'
import { list, oneOf, string, trueOrFalse } from '../../../base/schema.js'
import type { ConfigFile } from '../../../cluster/config/config-file.js'
import type { KindNode, PortMapping } from './schema.js'
import type { Translation } from './translation.js'

const apiServerPort = 6443

/** Ports on which kind's control-plane nodes listen, and Troupe's do not. */
const controlPlanePorts: Readonly<Record<number, string>> = {
  2379: 'the store does not listen on a node. Use --etcd-port instead',
  [apiServerPort]: 'the API server has one address. Set it with networking.apiServerAddress and networking.apiServerPort',
}

/** The metrics of the store, the controllers and the scheduler. */
const metricsPorts = [2381, 10257, 10259]

/** For each phase that kubeadm's `skipPhases` may name, the components that skipping it disables. */
const componentsByPhase: Readonly<Record<string, readonly string[]>> = {
  preflight: [],
  addon: ['proxy', 'dns'],
  'addon/kube-proxy': ['proxy'],
  'addon/coredns': ['dns'],
}

export function networkOptions(translation: Translation): ConfigFile {
  const { file, first, nodes, cluster } = translation
  refuseOtherNetworks(translation)
  checkMetricsAddresses(translation)
  const { networking = {} } = file
  const toApiServer = networking.apiServerPort ? undefined : first.extraPortMappings?.find((one) => one.containerPort === apiServerPort)
  const host = toApiServer?.listenAddress ?? networking.apiServerAddress
  const port = toApiServer?.hostPort ?? networking.apiServerPort ?? 0
  const sans = cluster.read(list(string), 'apiServer', 'certSANs') ?? []
  return {
    ...(host && { host }),
    ...(port > 0 && { port }),
    tlsSans: [...new Set(sans)].filter((name) => !['localhost', '127.0.0.1', host].includes(name)),
    publish: nodes.flatMap((node) =>
      (node.extraPortMappings ?? []).flatMap((one) => (one === toApiServer ? [] : published(one, node, translation))),
    ),
    disable: disabledComponents(translation),
  }
}

function refuseOtherNetworks({ file: { networking = {} }, report }: Translation): void {
  const { ipFamily = 'ipv4', disableDefaultCNI, dnsSearch } = networking
  if (ipFamily !== 'ipv4') report.refuse('networking.ipFamily', 'pods have only IPv4 addresses. Use ipv4')
  if (disableDefaultCNI)
    report.refuse(
      'networking.disableDefaultCNI',
      'the built-in network cannot be replaced. It enforces NetworkPolicy, so remove the field and do not install a CNI plugin',
    )
  if (dnsSearch?.length) report.refuse('networking.dnsSearch', "nodes have no search domains. Use a pod's dnsConfig.searches instead")
}

/**
 * Accepts the metrics addresses that monitoring guides tell users to set. The proxy's port is always open, and etcd's needs the system
 * add-on.
 */
function checkMetricsAddresses({ cluster, proxy, metricsFields }: Translation): void {
  proxy.read(oneOf('0.0.0.0', '0.0.0.0:10249'), 'metricsBindAddress')
  const path = ['etcd', 'local', 'extraArgs', 'listen-metrics-urls']
  if (cluster.read(oneOf('http://0.0.0.0:2381'), ...path)) metricsFields.push(cluster.fieldOf(...path))
}

function published(mapping: PortMapping, node: KindNode, { report, metricsFields }: Translation): string[] {
  const { containerPort, hostPort = 0, listenAddress = '127.0.0.1', protocol = 'TCP' } = mapping
  const field = `${node.field}.extraPortMappings[${node.extraPortMappings?.indexOf(mapping)}]`
  const obstacle = node.isControlPlane && controlPlanePorts[containerPort]
  if (obstacle) report.refuse(field, obstacle)
  if (node.isControlPlane && metricsPorts.includes(containerPort)) metricsFields.push(field)
  if (protocol === 'SCTP') report.refuse(`${field}.protocol`, 'only TCP and UDP can be published')
  const address = isIPv6(listenAddress) ? `[${listenAddress}]` : listenAddress
  return [`${address}:${Math.max(hostPort, 0)}:${containerPort}/${protocol.toLowerCase()}@${node.name}`]
}

function disabledComponents({ nodes, cluster, proxy, report }: Translation): string[] {
  const mode = proxy.read(string, 'mode') ?? 'nftables'
  const field = proxy.isPatched('mode') ? proxy.fieldOf('mode') : 'networking.kubeProxyMode'
  if (mode === 'iptables') report.warn(field, 'Services work as in this mode, but their rules are in nftables')
  else if (mode !== 'nftables' && mode !== 'none') report.refuse(field, `Troupe's proxy has no ${mode} mode. Use nftables`)
  const byPhases = nodes.flatMap(({ kubeadm }) =>
    (kubeadm.read(list(string), 'skipPhases') ?? []).flatMap((phase) => {
      const components = getOwn(componentsByPhase, phase)
      if (!components) report.refuse(kubeadm.fieldOf('skipPhases'), `Troupe has no phase ${phase}. Leave components out with --disable`)
      return components ?? []
    }),
  )
  const byFields = ['proxy', 'dns'].filter((component) => cluster.read(trueOrFalse, component, 'disabled'))
  return [...new Set([...(mode === 'none' ? ['proxy'] : []), ...byPhases, ...byFields])]
}
