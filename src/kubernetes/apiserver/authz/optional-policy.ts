/** Additions to the bootstrap policy for API versions and feature gates that are off by default in 1.36. Controllers bring their own roles. */
import type { PolicyRule } from './authorizer.js'
import { type BindingSpec, on, type RoleSpec } from './bootstrap-notation.js'

export interface PolicyPart {
  readonly roles?: readonly RoleSpec[]
  readonly bindings?: readonly BindingSpec[]
  /** Extra rules for existing roles, by role name. */
  readonly rules?: Readonly<Record<string, readonly PolicyRule[]>>
}

const certificates = 'certificates.k8s.io'
const scheduling = 'scheduling.k8s.io'
const devices = 'resource.k8s.io'
const trustBundleDiscovery = 'system:cluster-trust-bundle-discovery'

const trustBundles: readonly PolicyPart[] = [
  {
    roles: [{ name: trustBundleDiscovery, rules: [on('get,list,watch', certificates, 'clustertrustbundles')] }],
    bindings: [{ name: trustBundleDiscovery, role: `ClusterRole ${trustBundleDiscovery}`, subjects: ['Group system:serviceaccounts'] }],
    rules: { 'system:node': [on('get,list,watch', certificates, 'clustertrustbundles')] },
  },
]

const podCertificates: readonly PolicyPart[] = [
  ...trustBundles,
  { rules: { 'system:node': [on('create,get,list,watch', certificates, 'podcertificaterequests')] } },
]

const taintRules: readonly PolicyPart[] = [
  {
    rules: {
      'system:kube-scheduler': [on('get,list,watch', devices, 'devicetaintrules')],
      'system:controller:device-taint-eviction-controller': [
        on('patch,update', devices, 'devicetaintrules/status'),
        on('get,list,watch', devices, 'devicetaintrules'),
      ],
    },
  },
]

/** Keyed by a group-version of featureApis(), a feature gate or a release. */
export const optionalPolicy: Readonly<Record<string, readonly PolicyPart[]>> = {
  'certificates.k8s.io/v1alpha1': trustBundles,
  'certificates.k8s.io/v1beta1': podCertificates,
  'certificates.k8s.io/v1': podCertificates,
  'resource.k8s.io/v1': taintRules,
  'scheduling.k8s.io/v1alpha2': [
    {
      rules: {
        'system:aggregate-to-view': [on('get,list,watch', scheduling, 'podgroups,podgroups/status,workloads')],
        'system:aggregate-to-edit': [on('create,delete,deletecollection,patch,update', scheduling, 'podgroups,workloads')],
        'system:kube-scheduler': [on('get,list,watch', scheduling, 'podgroups'), on('patch,update', scheduling, 'podgroups/status')],
      },
    },
  ],
  DRADeviceTaintRules: taintRules,
  '1.37': [
    {
      rules: {
        'system:controller:node-controller': [on('get,list,watch', 'coordination.k8s.io', 'leases')],
      },
    },
  ],
  DRAWorkloadResourceClaims: [
    {
      rules: {
        'system:controller:resource-claim-controller': [
          on('get,list,watch', scheduling, 'podgroups'),
          on('patch,update', scheduling, 'podgroups/status'),
        ],
      },
    },
  ],
}
