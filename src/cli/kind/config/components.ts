/** Translates a kind file's extraArgs, kubelet configuration, subnets and feature gates to the flags of Troupe's components. */
import { dirname, join, posix } from 'node:path'
import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import { getOwn, isRecord } from '../../../base/records.js'
import { anything, list, required, string, trueOrFalse } from '../../../base/schema.js'
import { clusterOptions } from '../../../cluster/config/cluster-options.js'
import type { ConfigFile } from '../../../cluster/config/config-file.js'
import { mapFlagPaths } from '../../../cluster/config/drivers/absolute-paths.js'
import { GateReader } from '../../../cluster/config/feature-gates.js'
import { clusterWideFlags } from '../../../cluster/config/node-kubelets.js'
import { valueAt } from '../../../cluster/config/option-table.js'
import { servedApis } from '../../../cluster/config/runtime-config.js'
import { type ComponentOption, flagCatalog } from '../../../kubernetes/flags/catalog.js'
import { struct } from '../../../kubernetes/flags/document.js'
import { namesOf, readValues } from '../../../kubernetes/flags/parse.js'
import { detachedLogOf } from '../../local-clusters/registry.js'
import type { Document } from './document.js'
import type { PatchedNode } from './kubeadm.js'
import { mountHolding } from './mounts.js'
import { pairsOf } from './patches.js'
import { mapOf, text } from './schema.js'
import type { Translation } from './translation.js'

interface Argument {
  /** Where the file sets it. */
  readonly field: string
  readonly name: string
  readonly value: string | undefined
}

type Flags = Record<string, string>

/**
 * The values that kind and kubeadm set by default. A flag that only repeats its default is dropped. Troupe uses its own keys instead of the
 * files named here.
 */
const kindDefaults: Readonly<Record<string, string>> = {
  'client-ca-file': '/etc/kubernetes/pki/ca.crt',
  'cluster-signing-cert-file': '/etc/kubernetes/pki/ca.crt',
  'cluster-signing-key-file': '/etc/kubernetes/pki/ca.key',
  'service-account-key-file': '/etc/kubernetes/pki/sa.pub',
  'service-account-signing-key-file': '/etc/kubernetes/pki/sa.key',
  'cluster-cidr': '10.244.0.0/16',
  'service-cluster-ip-range': '10.96.0.0/16',
  'enable-hostpath-provisioner': 'true',
  'cgroup-driver': 'systemd',
}

/**
 * The defaults of the API server's listener flags, which are never passed on. In kind they affect only the node's network, but in Troupe
 * they would expose the API server on this machine's network.
 */
const listenerDefaults: Readonly<Record<string, string>> = { 'bind-address': '0.0.0.0', 'secure-port': '6443' }

/** The KubeletConfiguration fields whose flags are not simply their names with dashes. */
const kubeletFlagNames: Readonly<Record<string, string>> = {
  podPidsLimit: 'pod-max-pids',
  reservedSystemCPUs: 'reserved-cpus',
  serverTLSBootstrap: 'rotate-server-certificates',
  staticPodPath: 'pod-manifest-path',
}

/** The kubelet flags that nodes.ts translates, and that this file therefore skips. */
const registrationFlags = ['node-labels', 'register-with-taints']

const volumes = list(
  struct({ name: string, hostPath: required(string), mountPath: required(string), readOnly: trueOrFalse, pathType: string }),
)

export function componentOptions(translation: Translation, version: KubernetesVersion | undefined): ConfigFile {
  const { cluster, proxy, first, report } = translation
  const fromNetworking = (key: string, name: string): Argument => ({
    field: `networking.${key}`,
    name,
    value: cluster.read(text, 'networking', key),
  })
  const controlPlane = (component: ComponentOption, key: string, ...implied: Argument[]): Flags => {
    const given = extraArgs(cluster, key, 'extraArgs').filter((one) =>
      component === 'kubeApiServer' ? !isListenerFlag(one, translation) : !opensMetrics(one, translation),
    )
    const mounted = cluster.read(volumes, key, 'extraVolumes') ?? []
    return flagsOf(component, [...implied, ...given], translation, (path) => {
      const volume = mountHolding(path, mounted, ({ mountPath }) => mountPath)
      return translation.mounts.hostPathOf(first, volume ? posix.join(volume.mount.hostPath, volume.rest) : path)
    })
  }
  const proxyGates = pairsOf(proxy.read(mapOf(text), 'featureGates'))
  const options = {
    kubeApiServer: controlPlane('kubeApiServer', 'apiServer', fromNetworking('serviceSubnet', 'service-cluster-ip-range')),
    kubeControllerManager: controlPlane('kubeControllerManager', 'controllerManager', fromNetworking('podSubnet', 'cluster-cidr')),
    kubeScheduler: controlPlane('kubeScheduler', 'scheduler'),
    kubeProxy: proxyGates ? { 'feature-gates': proxyGates } : {},
    ...kubeletOptions(translation, fromNetworking('dnsDomain', 'cluster-domain')),
  }
  report.attempt('runtimeConfig', () => checkGates(options.kubeApiServer, translation, version))
  return options
}

const extraArgs = (document: Document, ...path: string[]): Argument[] =>
  document.keys(...path).map((name) => ({ field: document.fieldOf(...path, name), name, value: document.read(text, ...path, name) }))

/** Whether the argument is one of `listenerDefaults`. It reports an error if the value is not the default. */
function isListenerFlag({ field, name, value }: Argument, { report }: Translation): boolean {
  const usual = getOwn(listenerDefaults, name)
  if (usual && value !== usual) report.refuse(field, 'use networking.apiServerAddress and networking.apiServerPort instead')
  return usual !== undefined
}

/** Whether the flag only opens the metrics port. It is not passed on, because the system add-on opens that port. */
function opensMetrics({ field, name, value }: Argument, { metricsFields }: Translation): boolean {
  const opens = name === 'bind-address' && value === '0.0.0.0'
  if (opens) metricsFields.push(field)
  return opens
}

/** Checks each argument, and replaces its node paths with paths on this machine. A later argument overrides an earlier one. */
function flagsOf(
  component: ComponentOption,
  given: readonly Argument[],
  translation: Translation,
  hostPathOf: (path: string) => string | undefined,
): Flags {
  const { overrides, report } = translation
  const flags: Flags = {}
  for (const argument of new Map(given.filter(({ value }) => value).map((one) => [one.name, one])).values()) {
    const { field, name, value = '' } = argument
    const isDefault = getOwn(kindDefaults, name) === value && !hostPathOf(value)
    if (isDefault || valueAt(overrides, [component, name]) !== undefined) continue
    report.attempt(field, () => {
      readValues(flagCatalog[component], { [name]: value }, Object.values(flagCatalog))
      flags[name] = mapFlagPaths(flagCatalog[component], name, value, (path) => hostPathOf(path) ?? unmounted(path, argument, translation))
    })
  }
  return flags
}

/**
 * Handles a node path that is in no mount. An audit log is redirected to a file on this machine, because kind users often leave it
 * unmounted and read it inside the node. Any other path throws.
 */
function unmounted(path: string, { field, name }: Argument, { file, overrides, report }: Translation): string {
  if (name !== 'audit-log-path')
    throw new Error(`${path} is in none of the node's extraMounts, and nodes have no files of their own. Mount it`)
  const log = join(dirname(detachedLogOf(overrides.name ?? file.name ?? clusterOptions.name.default ?? '', overrides.dataDir)), 'audit.log')
  report.warn(field, `${path} is in none of the node's extraMounts, so the log is written to ${log}`)
  return log
}

/** Puts the flags that all nodes share in `kubelet`, where they also apply to nodes added later, and the rest in `nodeKubeletArgs`. */
function kubeletOptions(translation: Translation, domain: Argument): Pick<ConfigFile, 'kubelet' | 'nodeKubeletArgs'> {
  const { nodes, first, kubelet, mounts, report } = translation
  const configured = [domain, ...kubeletArguments(kubelet)]
  const flagsOn = (node: PatchedNode): Flags => {
    const own = extraArgs(node.kubeadm, 'nodeRegistration', 'kubeletExtraArgs').map((one) => withGatesOf(configured, one))
    const given = [...configured, ...own].filter(({ name }) => !registrationFlags.includes(name))
    return flagsOf('kubelet', given, translation, (path) => mounts.hostPathOf(node, path))
  }
  const byNode = nodes.map((node) => ({ node: node.name, flags: flagsOn(node) }))
  const isShared = ([name, value]: [string, string]): boolean => byNode.every(({ flags }) => flags[name] === value)
  for (const name of clusterWideFlags)
    if (new Set(byNode.map(({ flags }) => flags[name])).size > 1)
      report.refuse(`nodeRegistration.kubeletExtraArgs.${name}`, `all nodes must have the same value. Use --kubelet-arg ${name}=VALUE`)
  return {
    kubelet: Object.fromEntries(Object.entries(flagsOn(first)).filter(isShared)),
    nodeKubeletArgs: byNode.flatMap(({ node, flags }) =>
      Object.entries(flags).flatMap((flag) => (isShared(flag) ? [] : `${node}:${flag.join('=')}`)),
    ),
  }
}

/** Merges the feature gates of the KubeletConfiguration into a --feature-gates flag, as the kubelet does. Other flags are unchanged. */
function withGatesOf(configured: readonly Argument[], flag: Argument): Argument {
  const gates = flag.name === 'feature-gates' && configured.find(({ name }) => name === flag.name)?.value
  return gates ? { ...flag, value: `${gates},${flag.value ?? ''}` } : flag
}

/** The fields of a KubeletConfiguration that have a flag. */
function kubeletArguments(document: Document): Argument[] {
  return document.keys().flatMap((key) => {
    const name = getOwn(kubeletFlagNames, key) ?? key.replace(/[A-Z]+/g, (capitals) => `-${capitals.toLowerCase()}`)
    const isSet = key === 'featureGates' || document.isPatched(key)
    if (!isSet || !namesOf(flagCatalog.kubelet).includes(name)) return []
    const value = document.read(anything, key)
    return {
      field: document.fieldOf(key),
      name,
      value: isRecord(value) ? pairsOf(value, key === 'evictionHard' ? '<' : '=') : value?.toString(),
    }
  })
}

/**
 * Reports every invalid feature gate. The cluster's start checks the gates too, but stops at the first error. Throws if runtimeConfig is
 * invalid.
 */
function checkGates(apiServer: Flags, { file, overrides, report }: Translation, version: KubernetesVersion | undefined): void {
  const values = readValues(flagCatalog.kubeApiServer, { ...apiServer, ...overrides.kubeApiServer }, [])
  const reader = new GateReader(version, servedApis(values['runtime-config'] ?? {}, version).apisOn)
  for (const [name, on] of Object.entries(file.featureGates ?? {}))
    report.attempt(`featureGates.${name}`, () => reader.check('--feature-gates', name, on))
}
