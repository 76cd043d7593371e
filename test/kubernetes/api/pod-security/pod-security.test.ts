/** The Pod Security Standards: each restricted field, with the level and version that restrict it and upstream's message. */
import t from 'tap'
import { type Level, policyOfLabels, standardText, violations, violationsText } from '../../../../src/kubernetes/api/pod-security/policy.js'

// biome-ignore lint/suspicious/noExplicitAny: specs are put together field by field
type Loose = any

/** A Pod that satisfies every level. */
const hardened = (): Loose => ({
  metadata: {},
  spec: {
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: ['a', 'b'].map((name) => ({
      name,
      image: 'i',
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    })),
  },
})

function violationsAfter(level: Level, change: (pod: Loose) => void, version: number | 'latest' = 'latest'): string {
  const pod = hardened()
  change(pod)
  return violationsText(violations({ level, version }, pod))
}

/** A change to the Pod, and its violations at each level. */
interface Row {
  readonly field: string
  readonly change: (pod: Loose) => void
  readonly baseline: string
  /** Default: the same as for baseline. */
  readonly restricted?: string
}

const first = (pod: Loose): Loose => pod.spec.containers[0]
const context = (pod: Loose): Loose => first(pod).securityContext
const volume = (source: object) => (pod: Loose) => {
  pod.spec.volumes = [{ name: 'v', ...source }]
}
const handler = (probe: string) => (pod: Loose) => {
  first(pod)[probe] = { httpGet: { host: 'h', port: 80 } }
}
const hostOf = (probe: string): Row => ({
  field: `${probe}.httpGet.host`,
  change: handler(probe),
  baseline: 'probe or lifecycle host (container "a" uses probe or lifecycle host "h")',
})
const restrictedVolume = (type: string): Row => ({
  field: `volumes[*].${type}`,
  change: volume({ [type]: {} }),
  baseline: '',
  restricted: `restricted volume types (volume "v" uses restricted volume type "${type}")`,
})
const otherVolumes =
  'gcePersistentDisk awsElasticBlockStore gitRepo nfs iscsi glusterfs rbd flexVolume cinder cephfs flocker fc azureFile vsphereVolume quobyte azureDisk portworxVolume photonPersistentDisk scaleIO storageos'

const table: readonly Row[] = [
  {
    field: 'hostNetwork, hostPID, hostIPC',
    change: ({ spec }) => Object.assign(spec, { hostNetwork: true, hostPID: true, hostIPC: true }),
    baseline: 'host namespaces (hostNetwork=true, hostPID=true, hostIPC=true)',
  },
  {
    field: 'privileged',
    change: (pod) => {
      context(pod).privileged = true
      pod.spec.initContainers = [{ ...pod.spec.containers[0], name: 'init' }]
    },
    baseline: 'privileged (containers "init", "a" must not set securityContext.privileged=true)',
  },
  {
    field: 'capabilities.add',
    change: (pod) => {
      context(pod).capabilities.add = ['SYS_ADMIN', 'CHOWN', 'NET_RAW']
    },
    baseline: 'non-default capabilities (container "a" must not include "NET_RAW", "SYS_ADMIN" in securityContext.capabilities.add)',
    restricted:
      'unrestricted capabilities (container "a" must not include "CHOWN", "NET_RAW", "SYS_ADMIN" in securityContext.capabilities.add)',
  },
  {
    field: 'capabilities.drop',
    change: (pod) => {
      context(pod).capabilities = { add: ['NET_BIND_SERVICE'] }
    },
    baseline: '',
    restricted: 'unrestricted capabilities (container "a" must set securityContext.capabilities.drop=["ALL"])',
  },
  {
    field: 'volumes[*].hostPath',
    change: volume({ hostPath: { path: '/' } }),
    baseline: 'hostPath volumes (volume "v")',
    restricted: 'restricted volume types (volume "v" uses restricted volume type "hostPath")',
  },
  ...otherVolumes.split(' ').map(restrictedVolume),
  ...['configMap', 'csi', 'downwardAPI', 'emptyDir', 'ephemeral', 'image', 'persistentVolumeClaim', 'projected', 'secret'].map(
    (type): Row => ({ field: `volumes[*].${type}`, change: volume({ [type]: {} }), baseline: '' }),
  ),
  {
    field: 'ports[*].hostPort',
    change: (pod) => {
      first(pod).ports = [{ containerPort: 1, hostPort: 90 }, { containerPort: 2, hostPort: 80 }, { containerPort: 3 }]
    },
    baseline: 'hostPort (container "a" uses hostPorts 80, 90)',
  },
  ...['livenessProbe', 'readinessProbe', 'startupProbe'].map(hostOf),
  {
    field: 'lifecycle.postStart.tcpSocket.host, lifecycle.preStop.httpGet.host',
    change: (pod) => {
      first(pod).lifecycle = { postStart: { tcpSocket: { host: 'g', port: 1 } }, preStop: { httpGet: { host: 'f', port: 1 } } }
    },
    baseline: 'probe or lifecycle host (container "a" uses probe or lifecycle hosts "f", "g")',
  },
  {
    field: 'appArmorProfile.type',
    change: (pod) => {
      pod.spec.securityContext.appArmorProfile = { type: 'Unconfined' }
      context(pod).appArmorProfile = { type: 'Other' }
    },
    baseline: 'forbidden AppArmor profiles (pod and container "a" must not set AppArmor profile type to "Other", "Unconfined")',
  },
  {
    field: 'annotations of AppArmor',
    change: (pod) => {
      pod.metadata.annotations = { 'container.apparmor.security.beta.kubernetes.io/a': 'unconfined' }
    },
    baseline:
      'forbidden AppArmor profile (annotation must not set AppArmor profile type to "container.apparmor.security.beta.kubernetes.io/a="unconfined"")',
  },
  {
    field: 'seLinuxOptions',
    change: (pod) => {
      pod.spec.securityContext.seLinuxOptions = { type: 'spc_t', user: 'u' }
      context(pod).seLinuxOptions = { role: 'r', type: 'container_engine_t' }
    },
    baseline:
      'seLinuxOptions (pod and container "a" set forbidden securityContext.seLinuxOptions: type "spc_t"; user may not be set; role may not be set)',
  },
  {
    field: 'procMount',
    change: (pod) => {
      context(pod).procMount = 'Unmasked'
    },
    baseline: 'procMount (container "a" must not set securityContext.procMount to "Unmasked")',
  },
  {
    field: 'seccompProfile.type',
    change: (pod) => {
      pod.spec.securityContext.seccompProfile.type = 'Unconfined'
    },
    baseline: 'seccompProfile (pod must not set securityContext.seccompProfile.type to "Unconfined")',
  },
  {
    field: 'seccompProfile',
    change: (pod) => {
      delete pod.spec.securityContext.seccompProfile
      context(pod).seccompProfile = { type: 'Localhost', localhostProfile: 'p' }
    },
    baseline: '',
    restricted: 'seccompProfile (pod or container "b" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")',
  },
  {
    field: 'sysctls[*].name',
    change: (pod) => {
      pod.spec.securityContext.sysctls = ['kernel.msgmax', 'net.ipv4.tcp_rmem', 'net.core.somaxconn'].map((name) => ({ name, value: '1' }))
    },
    baseline: 'forbidden sysctls (kernel.msgmax, net.core.somaxconn)',
  },
  {
    field: 'windowsOptions.hostProcess',
    change: (pod) => {
      pod.spec.securityContext.windowsOptions = { hostProcess: true }
      context(pod).windowsOptions = { hostProcess: true }
    },
    baseline: 'hostProcess (pod and container "a" must not set securityContext.windowsOptions.hostProcess=true)',
  },
  {
    field: 'allowPrivilegeEscalation',
    change: (pod) => {
      delete context(pod).allowPrivilegeEscalation
    },
    baseline: '',
    restricted: 'allowPrivilegeEscalation != false (container "a" must set securityContext.allowPrivilegeEscalation=false)',
  },
  {
    field: 'runAsNonRoot, unset',
    change: (pod) => {
      delete pod.spec.securityContext.runAsNonRoot
    },
    baseline: '',
    restricted: 'runAsNonRoot != true (pod or containers "a", "b" must set securityContext.runAsNonRoot=true)',
  },
  {
    field: 'runAsNonRoot, false',
    change: (pod) => {
      context(pod).runAsNonRoot = false
    },
    baseline: '',
    restricted: 'runAsNonRoot != true (container "a" must not set securityContext.runAsNonRoot=false)',
  },
  {
    field: 'runAsUser',
    change: (pod) => {
      pod.spec.securityContext.runAsUser = 0
    },
    baseline: '',
    restricted: 'runAsUser=0 (pod must not set runAsUser=0)',
  },
]

t.test('each restricted field gives the expected violation at each level', async (t) => {
  t.equal(
    violationsAfter('restricted', () => {}),
    '',
    'a hardened Pod has no violations',
  )
  for (const { field, change, baseline, restricted = baseline } of table) {
    t.equal(violationsAfter('privileged', change), '', `privileged: ${field}`)
    t.equal(violationsAfter('baseline', change), baseline, `baseline: ${field}`)
    t.equal(violationsAfter('restricted', change), restricted, `restricted: ${field}`)
  }
})

t.test('ephemeral containers are checked too', async (t) => {
  const debug = (pod: Loose) => {
    pod.spec.ephemeralContainers = [{ name: 'debug', securityContext: { ...context(pod), privileged: true } }]
  }
  t.equal(violationsAfter('baseline', debug), 'privileged (container "debug" must not set securityContext.privileged=true)')
})

t.test('checks depend on the policy version', async (t) => {
  const windows = (pod: Loose) => {
    pod.spec.os = { name: 'windows' }
    for (const container of pod.spec.containers) delete container.securityContext
  }
  t.match(violationsAfter('restricted', windows, 24), /^allowPrivilegeEscalation != false .*unrestricted capabilities/)
  t.equal(violationsAfter('restricted', windows, 25), '')
  const userNamespace = (pod: Loose) => {
    pod.spec.hostUsers = false
    pod.spec.securityContext.runAsNonRoot = false
    pod.spec.securityContext.runAsUser = 0
    context(pod).procMount = 'Unmasked'
  }
  t.match(violationsAfter('restricted', userNamespace, 34), /^procMount .*runAsNonRoot != true .*runAsUser=0/)
  t.match(violationsAfter('restricted', userNamespace, 35), /^procMount \([^)]*\)$/, 'restricted still forbids an unmasked /proc')
  t.equal(violationsAfter('baseline', userNamespace, 35), '')
  const hosts = handler('livenessProbe')
  t.equal(violationsAfter('baseline', hosts, 33), '')
  t.not(violationsAfter('baseline', hosts, 34), '')
  const sysctl = (pod: Loose) => {
    pod.spec.securityContext.sysctls = [{ name: 'net.ipv4.tcp_fin_timeout', value: '1' }]
  }
  t.equal(violationsAfter('baseline', sysctl, 28), 'forbidden sysctls (net.ipv4.tcp_fin_timeout)')
  t.equal(violationsAfter('baseline', sysctl, 29), '')
  const rootUser = (pod: Loose) => {
    context(pod).runAsUser = 0
  }
  t.equal(violationsAfter('restricted', rootUser, 22), '')
  t.not(violationsAfter('restricted', rootUser, 23), '')
  const annotated = (pod: Loose) => {
    pod.metadata.annotations = { 'seccomp.security.alpha.kubernetes.io/pod': 'unconfined' }
  }
  t.equal(
    violationsAfter('baseline', annotated, 18),
    'seccompProfile (forbidden annotation seccomp.security.alpha.kubernetes.io/pod="unconfined")',
  )
  t.equal(violationsAfter('baseline', annotated, 19), '')
  t.equal(violationsAfter('baseline', rootUser, 99), '', 'a future version counts as latest')
})

t.test('namespace labels set the enforce, audit and warn policies', async (t) => {
  const read = (labels: Record<string, string>) => {
    const named = Object.fromEntries(Object.entries(labels).map(([name, value]) => [`pod-security.kubernetes.io/${name}`, value]))
    const { policy, errors } = policyOfLabels(named)
    const levels = [policy.enforce, policy.audit, policy.warn].map(standardText).join(' ')
    return { levels, errors: errors.map(({ field, detail }) => `${field}: ${detail}`) }
  }
  t.strictSame(read({}), { levels: 'privileged:latest privileged:latest privileged:latest', errors: [] })
  t.equal(read({ enforce: 'baseline', 'enforce-version': 'v1.30' }).levels, 'baseline:v1.30 privileged:latest baseline:v1.30')
  t.equal(read({ enforce: 'baseline', warn: 'privileged' }).levels, 'baseline:latest privileged:latest privileged:latest')
  t.equal(
    read({ enforce: 'baseline', warn: 'restricted', audit: 'restricted' }).levels,
    'baseline:latest restricted:latest restricted:latest',
  )
  t.strictSame(read({ enforce: 'strict', 'enforce-version': '1.30', audit: 'x', 'warn-version': 'v1.01' }), {
    levels: 'restricted:latest privileged:latest privileged:latest',
    errors: [
      'metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: "strict": must be one of privileged, baseline, restricted',
      'metadata.labels[pod-security.kubernetes.io/enforce-version]: Invalid value: "1.30": must be "latest" or "v1.x"',
      'metadata.labels[pod-security.kubernetes.io/audit]: Invalid value: "x": must be one of privileged, baseline, restricted',
      'metadata.labels[pod-security.kubernetes.io/warn-version]: Invalid value: "v1.01": must be "latest" or "v1.x"',
    ],
  })
})
