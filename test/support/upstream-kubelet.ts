/** Upstream's kubelet on a test host that has containerd. Its node is named after the host. */
import { writeFileSync } from 'node:fs'
import type { Host } from './hosts.js'

const upstream = process.env['TROUPE_UPSTREAM_BIN'] ?? process.env['TROUPE_BENCH_PEER']
export const missingUpstream = !upstream && 'TROUPE_UPSTREAM_BIN is not set: micromamba install -c conda-forge kubernetes-server'

export function startUpstreamKubelet(host: Host, cluster, token: string, settings: object = {}) {
  const bootstrap = JSON.parse(cluster.kubeconfig)
  bootstrap.users[0].user = { token }
  const config = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: { x509: { clientCAFile: `${cluster.dataDir}/pki/ca.crt` } },
    volumePluginDir: '/var/lib/kubelet/volume-plugins',
    failSwapOn: false,
    failCgroupV1: false,
    cgroupsPerQOS: false,
    enforceNodeAllocatable: [],
    localStorageCapacityIsolation: false,
    evictionHard: { 'memory.available': '1Mi' },
    ...settings,
  }
  for (const [name, value] of Object.entries({ config, bootstrap })) writeFileSync(`${host.dir}/${name}`, JSON.stringify(value))
  return host.spawn([
    `${upstream}/kubelet`,
    '--config=config',
    '--bootstrap-kubeconfig=bootstrap',
    '--kubeconfig=/var/lib/kubelet/kubeconfig',
  ])
}
