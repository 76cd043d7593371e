/** Creates a pod's sandbox: its address, hostname, DNS files, namespaces and pod-level limits. */

import { hostEntries } from '../../../base/cluster-names.js'
import { isGateOn } from '../../api/gates/history.js'
import { wantsClusterDns } from '../../api/pods/cluster-dns.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { RuntimeClass } from '../../api/types/node-v1.js'
import { resourceType } from '../../client/resources.js'
import { hostsFile, podHostname } from '../network/loopback.js'
import { clusterSearches, formatResolvConf, parseResolvConf, podResolvConf } from '../network/resolv-conf.js'
import type { NamespaceModes, RuntimeInfo, SandboxConfig } from '../runtime/runtime.js'
import { portMappings, sysctlName } from './admission.js'
import { pidsLimitOf, runsContainers } from './config.js'
import { containerLabels } from './container-config.js'
import { nodePathOf } from './host-paths.js'
import type { KubeletParts } from './parts.js'
import { logDirectory, podDirectory } from './pod-actions.js'
import { describeUnsupported, hasFeature, unsupportedFields } from './pod-fields.js'
import { needsPodGroup, sandboxResources } from './pod-resources.js'
import { containerSpec, type PodState, podReference } from './pod-state.js'
import { allocatedPod } from './resize.js'

const runtimeClasses = resourceType<RuntimeClass>('node.k8s.io/v1', 'runtimeclasses', 'RuntimeClass', false)
const defaultDomain = 'cluster.local'
const maxHostnameLength = 64

export async function runSandbox(parts: KubeletParts, state: PodState, attempt: number): Promise<{ id: string; ip: string }> {
  const { pod } = state
  const { config } = parts
  const info = await parts.runtimeInfo()
  const hostNetwork = pod.spec?.hostNetwork ?? false
  if (info.networkProblem && !hostNetwork) throw new Error(`network is not ready: ${info.networkProblem}`)
  if (pod.spec?.hostUsers !== undefined && !isGateOn('UserNamespacesSupport', config))
    throw new Error(`the feature gate "UserNamespacesSupport" is disabled: can't set spec.HostUsers`)
  const usesPool = !hostNetwork && !parts.runtime.sandboxAddress
  const ip = usesPool ? (state.ip ?? parts.addresses.allocate()) : hostNetwork ? parts.nodeIp : ''
  if (ip === undefined) throw new Error(`no IP addresses available in range set: ${config.podCidr}`)
  if (usesPool) parts.addresses.take(ip)
  const directory = podDirectory(parts, state)
  const { sysctls } = pod.spec?.securityContext ?? {}
  try {
    const id = await parts.runtime.runSandbox({
      node: config.node,
      namespace: pod.metadata.namespace ?? '',
      name: pod.metadata.name,
      uid: pod.metadata.uid ?? '',
      attempt,
      hostNetwork,
      ip,
      hostname: hostNetwork ? config.node : kernelHostname(pod, config.clusterDomain ?? defaultDomain),
      hostsFile: await writeHosts(parts, pod, ip, `${directory}/etc-hosts`),
      ...(await writeResolvConf(parts, pod, `${directory}/resolv.conf`)),
      ...(await runtimeHandler(parts, pod, info)),
      ...(sysctls ? { sysctls: Object.fromEntries(sysctls.map(({ name, value }) => [sysctlName(name), value])) } : {}),
      ...(needsPodGroup(pod) ? { resources: sandboxResources(allocatedPod(state)) } : {}),
      ...(config.runtime === 'cri' ? criFields(parts, state) : {}),
      ...(config.runtime === 'oci' && pod.spec?.hostIPC ? await sharedMemoryOf(parts) : {}),
      pidsLimit: pidsLimitOf(config),
      namespaces: namespaceModes(pod, info),
      portMappings: portMappings(pod),
      labels: containerLabels(pod, 'POD'),
    })
    for (const message of describeUnsupported(unsupportedFields(pod, info)))
      parts.recorder.event(podReference(pod), 'Warning', 'UnsupportedField', message)
    const assigned = (await parts.runtime.sandboxAddress?.(id)) ?? ip
    await completeSandbox(parts, state, assigned)
    return { id, ip: assigned }
  } catch (error) {
    if (usesPool && state.ip !== ip) parts.addresses.release(ip)
    throw error
  }
}

/** The steps that need the pod's address. They are repeated for an adopted sandbox, whose kubelet may have died before them. */
export async function completeSandbox(parts: KubeletParts, state: PodState, ip: string): Promise<void> {
  if (!parts.runtime.sandboxAddress) return parts.hostPorts.open(state.pod, ip)
  // CNI maps the hostPorts. The hosts file belongs to the containers once they exist.
  if (state.containers.every(({ phase }) => phase !== 'running'))
    await writeHosts(parts, state.pod, ip, `${podDirectory(parts, state)}/etc-hosts`)
}

async function sharedMemoryOf(parts: KubeletParts): Promise<Pick<SandboxConfig, 'sharedMemory'>> {
  const sharedMemory = await parts.runtime.prepareHostPath?.(nodePathOf(parts, '/dev/shm'), { type: 'Directory' })
  return sharedMemory ? { sharedMemory } : {}
}

function criFields(parts: KubeletParts, state: PodState): Pick<SandboxConfig, 'logDirectory' | 'privileged' | 'annotations'> {
  const { pod, containers } = state
  return {
    logDirectory: logDirectory(parts, state),
    privileged: containers.some(({ name }) => containerSpec(pod, name)?.securityContext?.privileged),
    annotations: pod.metadata.annotations ?? {},
  }
}

function namespaceModes({ spec }: Pod, info: RuntimeInfo): NamespaceModes {
  const shared = spec?.shareProcessNamespace && hasFeature(info, 'sharedProcessNamespace')
  return {
    pid: spec?.hostPID && hasFeature(info, 'hostPID') ? 'node' : shared ? 'pod' : 'container',
    ipc: spec?.hostIPC && hasFeature(info, 'hostIPC') ? 'node' : 'pod',
    user: spec?.hostUsers === false && hasFeature(info, 'userNamespaces') ? 'pod' : 'node',
  }
}

/** A RuntimeClass usually asks for stronger isolation, so on oci and cri an unknown handler is an error and not just a warning. */
async function runtimeHandler(parts: KubeletParts, pod: Pod, info: RuntimeInfo): Promise<Pick<SandboxConfig, 'runtimeHandler'>> {
  const name = pod.spec?.runtimeClassName
  if (!name || !info.features) return {}
  const found = await parts.objects.get(runtimeClasses, '', name)
  if (found && info.handlers?.includes(found.handler)) return { runtimeHandler: found.handler }
  const cause = found ? `no runtime for "${found.handler}" is configured` : `RuntimeClass "${name}" not found`
  const message = `Cannot apply spec.runtimeClassName: ${cause}`
  if (runsContainers(parts.config)) throw new Error(message)
  parts.recorder.event(podReference(pod), 'Warning', 'UnsupportedField', message)
  return {}
}

function kernelHostname(pod: Pod, clusterDomain: string): string {
  if (!pod.spec?.setHostnameAsFQDN || !pod.spec.subdomain) return podHostname(pod)
  const fqdn = `${podHostname(pod)}.${pod.spec.subdomain}.${pod.metadata.namespace}.svc.${clusterDomain}`
  if (fqdn.length <= maxHostnameLength) return fqdn
  throw new Error(
    `failed to construct FQDN from pod hostname and cluster domain, FQDN ${fqdn} is too long (${maxHostnameLength} characters is the max, ${fqdn.length} characters requested)`,
  )
}

async function writeHosts({ config, volumes, nodeIp }: KubeletParts, pod: Pod, ip: string, file: string): Promise<string> {
  const { spec } = pod
  // The host's resolvers know neither the node nor the host by name.
  const usesHostResolvers = config.runtime === 'oci' && !wantsClusterDns(pod) && spec?.dnsPolicy !== 'None'
  const machines = usesHostResolvers ? `${nodeIp}\t${config.node}\n${hostEntries}` : ''
  if (spec?.hostNetwork) {
    const aliases = (spec.hostAliases ?? []).map((alias) => `${[alias.ip, ...(alias.hostnames ?? [])].join('\t')}\n`).join('')
    const added = aliases && `\n# Entries added by HostAliases.\n${aliases}`
    await volumes.writeFile(
      file,
      `# Kubernetes-managed hosts file (host network).\n${machines}${await volumes.readFile('/etc/hosts')}${added}`,
    )
  } else {
    // An overridden hostname is complete: the subdomain is not appended to it.
    const named = spec?.hostnameOverride ? { ...pod, spec: { ...spec, subdomain: undefined } } : pod
    await volumes.writeFile(
      file,
      hostsFile(named, ip, config.clusterDomain ?? defaultDomain, runsContainers(config) ? '127.0.0.1' : ip) + machines,
    )
  }
  return file
}

async function writeResolvConf(
  { config, volumes }: KubeletParts,
  pod: Pod,
  file: string,
): Promise<Pick<SandboxConfig, 'resolvConfFile' | 'names'>> {
  const { clusterDns, clusterDomain = defaultDomain, nameServer } = config
  const cluster = { clusterDns, clusterDomain, ...(runsContainers(config) && clusterDns ? { hostResolver: clusterDns } : {}) }
  const resolving = podResolvConf(pod, parseResolvConf(await volumes.readFile('/etc/resolv.conf')), cluster)
  const hasFile = resolving.nameservers.length > 0
  if (hasFile) await volumes.writeFile(file, formatResolvConf(resolving))
  return {
    ...(hasFile ? { resolvConfFile: file } : {}),
    ...(nameServer && wantsClusterDns(pod)
      ? { names: { server: nameServer, searches: clusterSearches(pod, clusterDomain), inFile: clusterDns !== undefined } }
      : {}),
  }
}
