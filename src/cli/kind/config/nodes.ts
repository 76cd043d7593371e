import { anything, convert, list, oneOf, required, string } from '../../../base/schema.js'
import type { ConfigFile } from '../../../cluster/config/config-file.js'
import { struct } from '../../../kubernetes/flags/document.js'
import type { PatchedNode } from './kubeadm.js'
import { type KindCluster, type KindNode, text } from './schema.js'
import type { Translation } from './translation.js'

const controlPlaneKey = 'node-role.kubernetes.io/control-plane'
const noLoadBalancersKey = 'node.kubernetes.io/exclude-from-external-load-balancers'

const commaList = convert(text, (items) =>
  items
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean),
)
const taints = list(
  convert(
    struct({ key: required(string), value: text, effect: required(oneOf('NoSchedule', 'PreferNoSchedule', 'NoExecute')) }),
    ({ key, value, effect }) => `${key}${value ? `=${value}` : ''}:${effect}`,
  ),
)

/** Names the nodes CLUSTER-worker, CLUSTER-worker2 and so on, unless `names` has others. */
export function namedNodes(file: KindCluster, clusterName: string, names: readonly string[] = []): KindNode[] {
  const counts = { 'control-plane': 0, worker: 0 }
  return (file.nodes?.length ? file.nodes : [{}]).map((node, i) => {
    const { role = 'control-plane' } = node
    const number = ++counts[role]
    const name = names[i] ?? `${clusterName}-${role}${number > 1 ? number : ''}`
    const isControlPlane = role === 'control-plane'
    return { ...node, name, field: `nodes[${i}]`, isControlPlane, isFirst: isControlPlane && number === 1 }
  })
}

export function nodeOptions(translation: Translation): ConfigFile {
  const { nodes } = translation
  // Accept and ignore this field, because Troupe has no preflight checks.
  for (const { kubeadm } of nodes) kubeadm.read(anything, 'nodeRegistration', 'ignorePreflightErrors')
  const ofEach = (itemsOf: typeof labelsOf): string[] =>
    nodes.flatMap((node) => itemsOf(node, translation).map((item) => `${node.name}:${item}`))
  const apiServers = nodes.filter(({ isControlPlane }) => isControlPlane).length
  return {
    nodes: nodes.length,
    nodeNames: nodes.map(({ name }) => name),
    nodeLabels: ofEach(labelsOf),
    nodeTaints: ofEach(taintsOf),
    ...(apiServers > 1 && { apiServers }),
  }
}

function labelsOf(node: PatchedNode, { nodes, report }: Translation): string[] {
  const given = node.kubeadm.read(commaList, 'nodeRegistration', 'kubeletExtraArgs', 'node-labels') ?? []
  const labels = given.map((label) => (label.includes('=') ? label : `${label}=`))
  const lost = Object.entries(node.labels ?? {})
    .map((pair) => pair.join('='))
    .filter((label) => !labels.includes(label))
  if (lost.length > 0)
    report.warn(`${node.field}.labels`, `as in kind, a patch of node-labels replaces them, so the node lacks ${lost.join(', ')}`)
  if (!node.isControlPlane) return labels
  return [`${controlPlaneKey}=`, ...(nodes.length > 1 ? [`${noLoadBalancersKey}=`] : []), ...labels]
}

function taintsOf({ kubeadm, isControlPlane }: PatchedNode, { nodes, kubelet }: Translation): string[] {
  const byKubeadm = kubeadm.read(taints, 'nodeRegistration', 'taints') ?? (isControlPlane ? [`${controlPlaneKey}:NoSchedule`] : [])
  const byFlag = kubeadm.read(commaList, 'nodeRegistration', 'kubeletExtraArgs', 'register-with-taints')
  const byFile = kubelet.read(taints, 'registerWithTaints') ?? []
  // kubeadm taints a control-plane node through the API, in addition to the kubelet's own taints. It passes a worker's taints as
  // --register-with-taints, which overrides the KubeletConfiguration.
  const all = isControlPlane ? [...byKubeadm, ...(byFlag ?? byFile)] : (byFlag ?? (byKubeadm.length > 0 ? byKubeadm : byFile))
  const distinct = [...new Set(all.map((taint) => taint.replace('=:', ':')))]
  return nodes.length > 1 ? distinct : distinct.filter((taint) => taint.split(/[=:]/)[0] !== controlPlaneKey)
}
