/** Applies kubeadm patches as kind does (pkg/internal/patch): the cluster's and then the node's, merge patches before JSON patches. */

import { getOwn, isRecord } from '../../../base/records.js'
import { valueAt, withValue } from '../../../cluster/config/option-table.js'
import { parseYamlDocuments } from '../../../kubernetes/api/codec/yaml.js'
import { applyJsonPatch } from '../../../kubernetes/api/patch/json-patch.js'
import { mergePatch } from '../../../kubernetes/api/patch/merge-patch.js'
import type { Fields } from '../../../kubernetes/flags/document.js'
import type { Report } from './report.js'
import type { KindCluster, KindNode, Patches } from './schema.js'

/** In this version, extraArgs is a list of names and values. This file converts such lists, so that its documents always have maps. */
const listVersion = 'kubeadm.k8s.io/v1beta4'
const kubeadmVersions = ['kubeadm.k8s.io/v1beta3', listVersion]
const apiVersions: Readonly<Record<string, readonly string[]>> = {
  ClusterConfiguration: kubeadmVersions,
  InitConfiguration: kubeadmVersions,
  JoinConfiguration: kubeadmVersions,
  KubeletConfiguration: ['kubelet.config.k8s.io/v1beta1'],
  KubeProxyConfiguration: ['kubeproxy.config.k8s.io/v1alpha1'],
}

interface Patch {
  readonly field: string
  readonly kind: string
  readonly apiVersion: string
  apply(document: unknown): unknown
}

/** Formats a map as a flag's value, such as 'a=1,b=2'. */
export const pairsOf = (map: Fields = {}, separator = '='): string =>
  Object.entries(map)
    .map((pair) => pair.join(separator))
    .join(',')

/**
 * The documents that kubeadm reads on a node before any patch, by kind. They have the parts of kind's template that patches refer to, and
 * some settings that always hold in Troupe.
 */
export function templateOf({ networking = {}, featureGates = {}, runtimeConfig }: KindCluster, node: KindNode): Fields {
  const kubeletExtraArgs = { 'node-ip': '', 'provider-id': '', 'node-labels': pairsOf(node.labels) }
  const own = { nodeRegistration: { criSocket: 'unix:///run/containerd/containerd.sock', kubeletExtraArgs } }
  if (!node.isFirst) return { JoinConfiguration: own }
  const { podSubnet = '', serviceSubnet = '', apiServerAddress = '127.0.0.1', kubeProxyMode = '' } = networking
  const gates = { 'feature-gates': pairsOf(featureGates) }
  return {
    InitConfiguration: { ...own, localAPIEndpoint: { bindPort: 6443 } },
    ClusterConfiguration: {
      apiServer: { certSANs: ['localhost', apiServerAddress], extraArgs: { 'runtime-config': pairsOf(runtimeConfig), ...gates } },
      controllerManager: { extraArgs: gates },
      scheduler: { extraArgs: gates },
      networking: { podSubnet, serviceSubnet },
    },
    KubeletConfiguration: {
      cgroupDriver: 'systemd',
      failCgroupV1: false,
      serverTLSBootstrap: false,
      cgroupRoot: '/kubelet',
      imageGCHighThresholdPercent: 100,
      evictionHard: {},
      featureGates,
    },
    KubeProxyConfiguration: { mode: kubeProxyMode, featureGates, iptables: { minSyncPeriod: '1s' }, conntrack: { maxPerCore: 0 } },
  }
}

export function patchedDocuments(cluster: KindCluster, node: KindNode, report: Report): Fields {
  const documents = { ...templateOf(cluster, node) }
  const common = readPatches(cluster, '', report).filter(({ kind }) => kind in documents)
  for (const { field, kind, apply } of [...common, ...readPatches(node, `${node.field}.`, report)]) {
    const readers = node.isFirst ? 'the nodes that join the first control-plane node' : 'the first control-plane node'
    if (kind in documents) documents[kind] = report.attempt(field, () => apply(documents[kind])) ?? documents[kind]
    else report.warn(field, `it has no effect, as in kind: ${kind} is read only on ${readers}`)
  }
  return documents
}

function readPatches(owner: Patches, prefix: string, report: Report): Patch[] {
  const merges = (owner.kubeadmConfigPatches ?? []).flatMap((text, i) => {
    const field = `${prefix}kubeadmConfigPatches[${i}]`
    return report.attempt(field, () => parseYamlDocuments(text).map(({ value }) => mergePatchOf(field, value))) ?? []
  })
  const operations = (owner.kubeadmConfigPatchesJSON6902 ?? []).map(({ group, version, kind, patch }, i): Patch => {
    const apiVersion = [group, version].filter(Boolean).join('/')
    const inVersion = (document: unknown): unknown => (apiVersion === listVersion ? convertArgs(document, argsAsList) : document)
    const apply = (document: unknown): unknown => convertArgs(applyOperations(inVersion(document), patch), argsAsMap)
    return { field: `${prefix}kubeadmConfigPatchesJSON6902[${i}]`, kind, apiVersion, apply }
  })
  return [...merges, ...operations].filter((patch) => hasTarget(patch, report))
}

function hasTarget({ field, kind, apiVersion }: Patch, report: Report): boolean {
  const versions = getOwn(apiVersions, kind)
  if (versions && (apiVersion === '' || versions.includes(apiVersion))) return true
  const expected = versions ? `apiVersion must be ${versions.join(' or ')}` : `kind must be one of ${Object.keys(apiVersions).join(', ')}`
  report.warn(field, `it has no effect, as in kind: its ${expected}`)
  return false
}

function mergePatchOf(field: string, value: unknown): Patch {
  if (!isRecord(value)) throw new Error('it must be a YAML object with a kind')
  const { kind, apiVersion, metadata: _, ...fields } = value
  const apply = (document: unknown): unknown => {
    const merged = mergePatch(document, convertArgs(fields, argsAsMap))
    // kind appends to certSANs, although a merge patch replaces every other list.
    const sans = ['apiServer', 'certSANs']
    const lists = [valueAt(document, sans), valueAt(fields, sans)]
    return lists.every(Array.isArray) ? withValue(merged, sans, lists.flat()) : merged
  }
  return { field, kind: String(kind), apiVersion: String(apiVersion ?? ''), apply }
}

/** Applies a JSON patch that is written in YAML or JSON. */
export function applyOperations(document: unknown, text: string): unknown {
  const operations = parseYamlDocuments(text)[0]?.value
  try {
    return applyJsonPatch(document, operations)
  } catch (error) {
    throw (error as Error).cause ?? error
  }
}

function convertArgs(value: unknown, convert: (args: unknown) => unknown): unknown {
  if (!isRecord(value)) return value
  const isArgs = (key: string): boolean => key === 'extraArgs' || key === 'kubeletExtraArgs'
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, isArgs(key) ? convert(inner) : convertArgs(inner, convert)]))
}

const argsAsList = (args: unknown): unknown => Object.entries(Object(args)).map(([name, value]) => ({ name, value }))

function argsAsMap(args: unknown): unknown {
  if (!Array.isArray(args)) return args ?? {}
  if (!args.every((arg) => typeof arg?.name === 'string')) throw new Error('each of the extra arguments must have a name and a value')
  return Object.fromEntries(args.map(({ name, value = null }) => [name, value]))
}
