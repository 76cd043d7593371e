/**
 * Implements --runtime-config, which selects the served API versions. The defaults are upstream's, and versions that the cluster depends on
 * cannot be disabled. As in upstream's MergeAPIResourceConfigs, the api/* sets apply first, widest first, and then single versions.
 */

import { defaultKubernetesVersion, type KubernetesVersion, minorOf } from '../../base/kubernetes-version.js'
import { changesIn } from '../../kubernetes/api/releases.js'
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import { refuse } from '../../kubernetes/flags/parse.js'

/** Group versions that the API server, its authorizers or every client needs. */
const needed = [
  'v1',
  'apiextensions.k8s.io/v1',
  'authentication.k8s.io/v1',
  'authorization.k8s.io/v1',
  'coordination.k8s.io/v1',
  'rbac.authorization.k8s.io/v1',
  'networking.k8s.io/v1',
  'flowcontrol.apiserver.k8s.io/v1',
  'scheduling.k8s.io/v1',
  'events.k8s.io/v1',
]
/** Served by default, and can be disabled. */
export const optional = [
  'admissionregistration.k8s.io/v1',
  'apiregistration.k8s.io/v1',
  'apps/v1',
  'autoscaling/v1',
  'autoscaling/v2',
  'batch/v1',
  'certificates.k8s.io/v1',
  'discovery.k8s.io/v1',
  'node.k8s.io/v1',
  'policy/v1',
  'resource.k8s.io/v1',
  'storage.k8s.io/v1',
]
/** Not served by default, and can be enabled. */
const disabled = [
  'admissionregistration.k8s.io/v1alpha1',
  'admissionregistration.k8s.io/v1beta1',
  'certificates.k8s.io/v1alpha1',
  'certificates.k8s.io/v1beta1',
  'coordination.k8s.io/v1alpha2',
  'coordination.k8s.io/v1beta1',
  'internal.apiserver.k8s.io/v1alpha1',
  'networking.k8s.io/v1beta1',
  'resource.k8s.io/v1alpha3',
  'resource.k8s.io/v1beta1',
  'resource.k8s.io/v1beta2',
  'scheduling.k8s.io/v1alpha2',
  'storage.k8s.io/v1beta1',
  'storagemigration.k8s.io/v1beta1',
]
/** Keys that select several versions, in the order in which they apply. */
const sets: Readonly<Record<string, RegExp>> = {
  'api/all': /\/v\w+$/,
  'api/ga': /\/v\d+$/,
  'api/beta': /\/v\d+beta\d+$/,
  'api/alpha': /\/v\d+alpha\d+$/,
}
const flag = "kube-apiserver's --runtime-config"

/** Returns the group versions that differ from the default. Throws 'InvalidOption'. */
export function servedApis(
  config: Readonly<Record<string, string>>,
  version = defaultKubernetesVersion,
): Required<Pick<ApiServerSettings, 'apisOn' | 'apisOff'>> {
  const { newApis = [], missingApis = [] } = changesIn(version) ?? {}
  const byDefault = [...optional, ...newApis]
  const served = new Set(byDefault)
  const turn = (name: string, on: boolean): void => void (on ? served.add(name) : served.delete(name))
  // As upstream, an empty value means true.
  for (const [name, text] of Object.entries(config))
    if (!['true', 'false', ''].includes(text)) refuse(flag, `${flag} sets ${name} to "${text}", it must be true or false`)
  for (const [set, pattern] of Object.entries(sets)) {
    if (config[set] === undefined) continue
    for (const name of [...byDefault, ...disabled]) if (pattern.test(name)) turn(name, config[set] !== 'false')
  }
  for (const [name, text] of Object.entries(config)) {
    if (sets[name]) continue
    checkOne(name, text !== 'false', version)
    turn(name, text !== 'false')
  }
  return {
    apisOn: disabled.filter((name) => served.has(name) && !missingApis.includes(name)),
    apisOff: byDefault.filter((name) => !served.has(name)),
  }
}

function checkOne(name: string, on: boolean, version: KubernetesVersion): void {
  const changes = changesIn(version)
  if (changes?.missingApis.includes(name)) refuse(flag, `${flag} names ${name}, which Kubernetes ${version} does not have`)
  if (changes?.unimplementedApis.includes(name)) {
    const reason = minorOf(version) < minorOf() ? ` because Kubernetes ${defaultKubernetesVersion} removed it` : ''
    if (on) refuse(flag, `${flag} turns ${name} on, which Troupe does not implement${reason}`)
    return
  }
  if (optional.includes(name) || disabled.includes(name) || changes?.newApis?.includes(name)) return
  if (needed.includes(name)) {
    if (!on) refuse(flag, `${flag} turns ${name} off, which the cluster requires`)
  } else refuse(flag, `${flag} names ${name}, which is not an API version of this server`)
}
