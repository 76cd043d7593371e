/** Completes the bootstrap objects as their controllers would, so that a new cluster does not have to start those controllers. */

import { defined } from '../../../base/assert.js'
import { aggregatedRules } from '../../api/meta/aggregated-rules.js'
import { rootCaConfigMap, serviceCidrFinalizer } from '../../api/meta/controller-defaults.js'
import type { ClusterRole } from '../../api/types/rbac-v1.js'
import type { Prefill } from '../config.js'
import type { BootstrapObject } from '../resource/options.js'

type Objects = readonly BootstrapObject[]

const byController: Readonly<Record<string, (objects: Objects, prefill: Prefill) => Objects>> = {
  'clusterrole-aggregation-controller': withAggregatedRules,
  'root-ca-certificate-publisher-controller': withRootCa,
  'service-cidr-controller': (objects) =>
    objects.map((one) =>
      one.kind === 'ServiceCIDR' ? { ...one, metadata: { ...one.metadata, finalizers: [serviceCidrFinalizer] } } : one,
    ),
}

export function prefilled(objects: Objects, prefill: Prefill | undefined): Objects {
  return prefill?.controllers.reduce((all, name) => defined(byController[name], `${name} has a prefill`)(all, prefill), objects) ?? objects
}

export function withAggregatedRules(objects: Objects): Objects {
  const copies = objects.map((one) => ({ ...one }))
  const roles = copies.filter(({ kind }) => kind === 'ClusterRole') as ClusterRole[]
  // Each of these includes the one before it.
  for (const name of ['view', 'edit', 'admin'])
    for (const role of roles) if (role.metadata.name === name) role.rules = aggregatedRules(role, roles)
  return copies
}

function withRootCa(objects: Objects, { rootCa }: Prefill): Objects {
  const { name, descriptionAnnotation, description } = rootCaConfigMap
  const configMapIn = ({ metadata }: BootstrapObject): BootstrapObject => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace: metadata.name, annotations: { [descriptionAnnotation]: description } },
    data: { 'ca.crt': rootCa },
  })
  return [...objects, ...objects.filter(({ kind }) => kind === 'Namespace').map(configMapIn)]
}
