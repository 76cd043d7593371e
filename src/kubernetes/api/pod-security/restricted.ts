/** The checks that the restricted level adds to baseline, which enforce Pod hardening (k8s.io/pod-security-admission/policy). */
import type { Volume } from '../types/core-v1.js'
import { isSeccompProfile, procMount, seccomp } from './baseline.js'
import {
  type Check,
  type CheckPod,
  containers,
  hasUserNamespace,
  isWindows,
  namesOf,
  plural,
  quoted,
  setters,
  sorted,
  unless,
} from './check.js'

const allowPrivilegeEscalation: CheckPod = ({ spec }) => {
  const names = namesOf(spec, (_container, context) => context.allowPrivilegeEscalation !== false)
  if (names.length === 0) return undefined
  return {
    reason: 'allowPrivilegeEscalation != false',
    detail: `${containers(names)} must set securityContext.allowPrivilegeEscalation=false`,
  }
}

const capabilities: CheckPod = ({ spec }) => {
  const added: string[] = []
  const keeping = namesOf(spec, (_container, context) => !context.capabilities?.drop?.includes('ALL'))
  const adding = namesOf(spec, (_container, context) => {
    const bad = (context.capabilities?.add ?? []).filter((name) => name !== 'NET_BIND_SERVICE')
    added.push(...bad)
    return bad.length > 0
  })
  const details = [
    ...(keeping.length > 0 ? [`${containers(keeping)} must set securityContext.capabilities.drop=["ALL"]`] : []),
    ...(adding.length > 0 ? [`${containers(adding)} must not include ${quoted(sorted(added))} in securityContext.capabilities.add`] : []),
  ]
  return details.length > 0 ? { reason: 'unrestricted capabilities', detail: details.join('; ') } : undefined
}

const allowedVolumes = [
  'configMap',
  'csi',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
] as const
/** The forbidden volume types, in upstream's lookup order. */
const otherVolumes = [
  'hostPath',
  'gcePersistentDisk',
  'awsElasticBlockStore',
  'gitRepo',
  'nfs',
  'iscsi',
  'glusterfs',
  'rbd',
  'flexVolume',
  'cinder',
  'cephfs',
  'flocker',
  'fc',
  'azureFile',
  'vsphereVolume',
  'quobyte',
  'azureDisk',
  'photonPersistentDisk',
  'portworxVolume',
  'scaleIO',
  'storageos',
] as const

const volumes: CheckPod = ({ spec }) => {
  const bad = (spec.volumes ?? []).filter((volume) => allowedVolumes.every((type) => volume[type] === undefined))
  if (bad.length === 0) return undefined
  const typeOf = (volume: Volume): string => otherVolumes.find((type) => volume[type] !== undefined) ?? 'unknown'
  const types = sorted(bad.map(typeOf))
  const names = bad.map(({ name }) => name)
  const who = `${plural('volume', 'volumes', names.length)} ${quoted(names)} ${plural('uses', 'use', names.length)}`
  return {
    reason: 'restricted volume types',
    detail: `${who} ${plural('restricted volume type', 'restricted volume types', types.length)} ${quoted(types)}`,
  }
}

const runAsNonRoot: CheckPod = ({ spec }) => {
  const own = spec.securityContext?.runAsNonRoot
  const set = setters(
    own === false,
    namesOf(spec, (_container, context) => context.runAsNonRoot === false),
  )
  const reason = 'runAsNonRoot != true'
  if (set !== '') return { reason, detail: `${set} must not set securityContext.runAsNonRoot=false` }
  const unset = own === true ? [] : namesOf(spec, (_container, context) => context.runAsNonRoot === undefined)
  return unset.length > 0 ? { reason, detail: `pod or ${containers(unset)} must set securityContext.runAsNonRoot=true` } : undefined
}

const runAsUser: CheckPod = ({ spec }) => {
  const set = setters(
    spec.securityContext?.runAsUser === 0,
    namesOf(spec, (_container, context) => context.runAsUser === 0),
  )
  return set === '' ? undefined : { reason: 'runAsUser=0', detail: `${set} must not set runAsUser=0` }
}

const seccompRequired: CheckPod = (subject) => {
  const { spec } = subject
  const bad = seccomp(subject)
  if (bad) return bad
  if (isSeccompProfile(spec.securityContext?.seccompProfile?.type)) return undefined
  const unset = namesOf(spec, (_container, context) => context.seccompProfile === undefined)
  if (unset.length === 0) return undefined
  return {
    reason: 'seccompProfile',
    detail: `pod or ${containers(unset)} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`,
  }
}

export const restrictedChecks: readonly Check[] = [
  {
    id: 'allowPrivilegeEscalation',
    level: 'restricted',
    versions: [
      { since: 8, checkPod: allowPrivilegeEscalation },
      { since: 25, checkPod: unless(isWindows, allowPrivilegeEscalation) },
    ],
  },
  {
    id: 'capabilities_restricted',
    level: 'restricted',
    overrides: 'capabilities_baseline',
    versions: [
      { since: 22, checkPod: capabilities },
      { since: 25, checkPod: unless(isWindows, capabilities) },
    ],
  },
  { id: 'procMount_restricted', level: 'restricted', overrides: 'procMount', versions: [{ since: 35, checkPod: procMount }] },
  { id: 'restrictedVolumes', level: 'restricted', overrides: 'hostPathVolumes', versions: [{ since: 0, checkPod: volumes }] },
  {
    id: 'runAsNonRoot',
    level: 'restricted',
    versions: [
      { since: 0, checkPod: runAsNonRoot },
      { since: 35, checkPod: unless(hasUserNamespace, runAsNonRoot) },
    ],
  },
  {
    id: 'runAsUser',
    level: 'restricted',
    versions: [
      { since: 23, checkPod: runAsUser },
      { since: 35, checkPod: unless(hasUserNamespace, runAsUser) },
    ],
  },
  {
    id: 'seccompProfile_restricted',
    level: 'restricted',
    overrides: 'seccompProfile_baseline',
    versions: [
      { since: 19, checkPod: seccompRequired },
      { since: 25, checkPod: unless(isWindows, seccompRequired) },
    ],
  },
]
