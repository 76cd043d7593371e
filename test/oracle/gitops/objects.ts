/** The objects that are compared after a sync, each as `Kind namespace/name` or `Kind name`. */
import type { Testbed } from './testbed.js'

/** Namespaces and the tools' own objects are left out. A deleted namespace shows in the objects that it had. */
const collections = {
  ConfigMap: '/api/v1/configmaps',
  Secret: '/api/v1/secrets',
  Service: '/api/v1/services',
  ServiceAccount: '/api/v1/serviceaccounts',
  PersistentVolumeClaim: '/api/v1/persistentvolumeclaims',
  Deployment: '/apis/apps/v1/deployments',
  StatefulSet: '/apis/apps/v1/statefulsets',
  Job: '/apis/batch/v1/jobs',
  CronJob: '/apis/batch/v1/cronjobs',
  Role: '/apis/rbac.authorization.k8s.io/v1/roles',
  ClusterRole: '/apis/rbac.authorization.k8s.io/v1/clusterroles',
  CustomResourceDefinition: '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
}

/** The kind to use for a case's custom resources. The group of its CRD must contain the case's id. */
export const customKind = 'Widget'

export const isCompared = (name: string): boolean => [customKind, ...Object.keys(collections)].includes(name.split(' ')[0])

function isDeployed({ metadata, type }): boolean {
  const isHook = ['helm.sh/hook', 'argocd.argoproj.io/hook'].some((key) => metadata.annotations?.[key])
  const isAutomatic = ['default', 'kube-root-ca.crt'].includes(metadata.name) || type === 'helm.sh/release.v1'
  return !isHook && !isAutomatic && !metadata.ownerReferences && !metadata.deletionTimestamp
}

/** The objects of one case that exist in the cluster, and that nothing is deleting. */
export async function liveObjects(testbed: Testbed, id: string): Promise<string[]> {
  const list = async (path: string) => {
    const { items } = await testbed.request('GET', path)
    return items.filter(({ metadata }) => `${metadata.namespace}/${metadata.name}`.includes(id))
  }
  const definitions = (await list(collections.CustomResourceDefinition)).filter(isDeployed)
  const custom = definitions.map(({ spec }) => {
    const version = spec.versions.find(({ served }) => served).name
    return [spec.names.kind, `/apis/${spec.group}/${version}/${spec.names.plural}`]
  })
  const terminating = (await list('/api/v1/namespaces')).flatMap(({ metadata }) => (metadata.deletionTimestamp ? metadata.name : []))
  const names: string[] = []
  for (const [kind, path] of [...Object.entries(collections), ...custom])
    for (const { metadata } of (await list(path)).filter(isDeployed))
      if (!terminating.includes(metadata.namespace)) names.push(`${kind} ${[metadata.namespace ?? [], metadata.name].flat().join('/')}`)
  return names.sort()
}
