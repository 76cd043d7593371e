/** Reads the requested Kubernetes version from the option `kubernetesVersion` and from the components' --emulated-version. */
import { CodedError } from '../../base/errors.js'
import { isKubernetesVersion, type KubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import type { ClusterOptions } from './cluster-options.js'

function refuse(problem: string): never {
  throw new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`, { details: { option: 'kubernetesVersion' } })
}

/** Returns undefined if no version is requested. Throws 'InvalidOption' for an unknown version, and if two settings disagree. */
export function requestedVersion(options: ClusterOptions): KubernetesVersion | undefined {
  const settings = Object.entries({
    kubernetesVersion: options.kubernetesVersion,
    "kube-apiserver's --emulated-version": options.kubeApiServer?.['emulated-version'],
    "kube-controller-manager's --emulated-version": options.kubeControllerManager?.['emulated-version'],
    "kube-scheduler's --emulated-version": options.kubeScheduler?.['emulated-version'],
  })
  const [first, ...others] = settings.flatMap(([name, value]) => (value === undefined ? [] : [{ name, version: readVersion(name, value) }]))
  const other = others.find(({ version }) => version !== first?.version)
  if (first && other) refuse(`${first.name} is ${first.version}, but ${other.name} is ${other.version}. All components have one version`)
  return first?.version
}

/** Upstream's flag may name its component, as in kube=1.34. YAML reads an unquoted 1.34 as a number. */
function readVersion(name: string, value: unknown): KubernetesVersion {
  const version = String(value).replace(/^(kube=)?v?/, '')
  if (isKubernetesVersion(version)) return version
  const hint = /^\d+\.\d+\./.test(version) ? ', without a patch number' : ''
  return refuse(`${name} is ${JSON.stringify(value)}, it must be one of ${kubernetesVersions.join(', ')}${hint}`)
}
