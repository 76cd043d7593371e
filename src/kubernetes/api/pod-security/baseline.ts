/** The checks of the baseline level, which prevents known privilege escalations (k8s.io/pod-security-admission/policy). */
import { type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import type { Probe } from '../types/core-v1.js'
import {
  type Check,
  type CheckPod,
  containers,
  containersOf,
  hasUserNamespace,
  namesOf,
  plural,
  quoted,
  setters,
  sorted,
  unless,
} from './check.js'

const appArmorPrefix = 'container.apparmor.security.beta.kubernetes.io/'

const appArmor: CheckPod = ({ metadata, spec }) => {
  const types = ['RuntimeDefault', 'Localhost']
  const bad = (type: string | undefined): boolean => type !== undefined && !types.includes(type)
  const own = spec.securityContext?.appArmorProfile?.type
  const names = namesOf(spec, (_container, { appArmorProfile }) => bad(appArmorProfile?.type))
  const annotations = Object.entries(metadata.annotations ?? {})
    .filter(([name, value]) => name.startsWith(appArmorPrefix) && !/^$|^runtime\/default$|^localhost\//.test(value))
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .sort()
  const values = containersOf(spec).map(({ securityContext }) => securityContext?.appArmorProfile?.type)
  const all = [...sorted([own, ...values].filter((type): type is string => bad(type))), ...annotations]
  const who = [setters(bad(own), names), annotations.length > 0 ? plural('annotation', 'annotations', annotations.length) : '']
  const set = who.filter(Boolean).join(' and ')
  if (set === '') return undefined
  return {
    reason: plural('forbidden AppArmor profile', 'forbidden AppArmor profiles', all.length),
    detail: `${set} must not set AppArmor profile type to ${quoted(all)}`,
  }
}

const defaultCapabilities: ReadonlySet<string> = new Set([
  'AUDIT_WRITE',
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'MKNOD',
  'NET_BIND_SERVICE',
  'SETFCAP',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
])

const capabilities: CheckPod = ({ spec }) => {
  const added: string[] = []
  const names = namesOf(spec, (_container, context) => {
    const bad = (context.capabilities?.add ?? []).filter((name) => !defaultCapabilities.has(name))
    added.push(...bad)
    return bad.length > 0
  })
  if (names.length === 0) return undefined
  return {
    reason: 'non-default capabilities',
    detail: `${containers(names)} must not include ${quoted(sorted(added))} in securityContext.capabilities.add`,
  }
}

const hostNamespaces: CheckPod = ({ spec }) => {
  const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((name) => spec[name]).map((name) => `${name}=true`)
  return shared.length > 0 ? { reason: 'host namespaces', detail: shared.join(', ') } : undefined
}

const hostPaths: CheckPod = ({ spec }) => {
  const names = (spec.volumes ?? []).filter(({ hostPath }) => hostPath).map(({ name }) => name)
  return names.length > 0
    ? { reason: 'hostPath volumes', detail: `${plural('volume', 'volumes', names.length)} ${quoted(names)}` }
    : undefined
}

const hostPorts: CheckPod = ({ spec }) => {
  const found: string[] = []
  const names = namesOf(spec, ({ ports = [] }) => {
    const used = ports.flatMap(({ hostPort }) => (hostPort ? [String(hostPort)] : []))
    found.push(...used)
    return used.length > 0
  })
  if (names.length === 0) return undefined
  const ports = sorted(found)
  const verb = plural('uses', 'use', names.length)
  return { reason: 'hostPort', detail: `${containers(names)} ${verb} ${plural('hostPort', 'hostPorts', ports.length)} ${ports.join(', ')}` }
}

type Handler = Pick<Probe, 'httpGet' | 'tcpSocket'> | undefined

const hosts: CheckPod = ({ spec }) => {
  const found: string[] = []
  const names = namesOf(spec, ({ livenessProbe, readinessProbe, startupProbe, lifecycle }) => {
    const handlers: Handler[] = [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop]
    const used = handlers.flatMap((handler) => [handler?.httpGet?.host, handler?.tcpSocket?.host].filter((host): host is string => !!host))
    found.push(...used)
    return used.length > 0
  })
  if (names.length === 0) return undefined
  const who = sorted(names)
  const what = sorted(found)
  const verb = plural('uses', 'use', who.length)
  const title = plural('probe or lifecycle host', 'probe or lifecycle hosts', what.length)
  return { reason: 'probe or lifecycle host', detail: `${containers(who)} ${verb} ${title} ${quoted(what)}` }
}

const privileged: CheckPod = ({ spec }) => {
  const names = namesOf(spec, (_container, context) => context.privileged === true)
  return names.length > 0
    ? { reason: 'privileged', detail: `${containers(names)} must not set securityContext.privileged=true` }
    : undefined
}

export const procMount: CheckPod = ({ spec }) => {
  const found: string[] = []
  const names = namesOf(spec, (_container, context) => {
    const bad = context.procMount !== undefined && context.procMount !== 'Default'
    if (bad) found.push(context.procMount ?? '')
    return bad
  })
  if (names.length === 0) return undefined
  return { reason: 'procMount', detail: `${containers(names)} must not set securityContext.procMount to ${quoted(sorted(found))}` }
}

const seLinuxTypes = ['', 'container_t', 'container_init_t', 'container_kvm_t']

function seLinux(types: readonly string[]): CheckPod {
  return ({ spec }) => {
    const all = [spec.securityContext, ...containersOf(spec).map(({ securityContext }) => securityContext)].flatMap(
      (context) => context?.seLinuxOptions ?? [],
    )
    const isBad = (options: { type?: string | undefined; user?: string | undefined; role?: string | undefined } | undefined): boolean =>
      options !== undefined && (!types.includes(options.type ?? '') || Boolean(options.user) || Boolean(options.role))
    const includesPod = isBad(spec.securityContext?.seLinuxOptions)
    const set = setters(
      includesPod,
      namesOf(spec, (_container, context) => isBad(context.seLinuxOptions)),
    )
    if (set === '') return undefined
    const badTypes = sorted(all.map(({ type = '' }) => type).filter((type) => !types.includes(type)))
    const data = [
      ...(badTypes.length > 0 ? [`${plural('type', 'types', badTypes.length)} ${quoted(badTypes)}`] : []),
      ...(all.some(({ user }) => user) ? ['user may not be set'] : []),
      ...(all.some(({ role }) => role) ? ['role may not be set'] : []),
    ]
    return { reason: 'seLinuxOptions', detail: `${set} set forbidden securityContext.seLinuxOptions: ${data.join('; ')}` }
  }
}

const seccompPod = 'seccomp.security.alpha.kubernetes.io/pod'
const seccompContainer = 'container.seccomp.security.alpha.kubernetes.io/'

/** The check before 1.19, when seccomp profiles were annotations. */
const seccompAnnotations: CheckPod = ({ metadata: { annotations = {} }, spec }) => {
  const names = [seccompPod, ...containersOf(spec).map(({ name }) => `${seccompContainer}${name}`)]
  const bad = sorted(
    names.flatMap((name) => {
      const value = annotations[name]
      const good = value === undefined || /^(runtime|docker)\/default$|^localhost\//.test(value)
      return good ? [] : [`${name}=${JSON.stringify(value)}`]
    }),
  )
  return bad.length > 0
    ? { reason: 'seccompProfile', detail: `forbidden ${plural('annotation', 'annotations', bad.length)} ${bad.join(', ')}` }
    : undefined
}

export const isSeccompProfile = (type: string | undefined): boolean => type === 'RuntimeDefault' || type === 'Localhost'

/** A profile that is set must be RuntimeDefault or Localhost. */
export const seccomp: CheckPod = ({ spec }) => {
  const all = [spec.securityContext, ...containersOf(spec).map(({ securityContext }) => securityContext)]
  const isBad = (profile: { readonly type?: string } | undefined): boolean => profile !== undefined && !isSeccompProfile(profile.type)
  const set = setters(
    isBad(spec.securityContext?.seccompProfile),
    namesOf(spec, (_container, context) => isBad(context.seccompProfile)),
  )
  if (set === '') return undefined
  const values = sorted(all.flatMap((context) => (isBad(context?.seccompProfile) ? [context?.seccompProfile?.type ?? ''] : [])))
  return { reason: 'seccompProfile', detail: `${set} must not set securityContext.seccompProfile.type to ${quoted(values)}` }
}

const since0 = [
  'kernel.shm_rmid_forced',
  'net.ipv4.ip_local_port_range',
  'net.ipv4.tcp_syncookies',
  'net.ipv4.ping_group_range',
  'net.ipv4.ip_unprivileged_port_start',
]
const since27 = [...since0, 'net.ipv4.ip_local_reserved_ports']
const keepalive = ['keepalive_time', 'fin_timeout', 'keepalive_intvl', 'keepalive_probes'].map((name) => `net.ipv4.tcp_${name}`)
const since29 = [...since27, ...keepalive]
const since32 = [...since29, 'net.ipv4.tcp_rmem', 'net.ipv4.tcp_wmem']
const since37 = [...since32, 'net.ipv4.tcp_slow_start_after_idle', 'net.ipv4.tcp_notsent_lowat']

/** Sysctls that are isolated to the Pod and cannot affect others (SafeSysctlAllowlist in pkg/kubelet/sysctl). */
export const safeSysctls = (release?: KubernetesVersion): readonly string[] => (minorOf(release) < 37 ? since32 : since37)

function sysctls(safe: readonly string[]): CheckPod {
  return ({ spec }) => {
    const names = (spec.securityContext?.sysctls ?? []).map(({ name }) => name).filter((name) => !safe.includes(name))
    return names.length > 0 ? { reason: 'forbidden sysctls', detail: names.join(', ') } : undefined
  }
}

const hostProcess: CheckPod = ({ spec }) => {
  const set = setters(
    spec.securityContext?.windowsOptions?.hostProcess === true,
    namesOf(spec, (_container, context) => context.windowsOptions?.hostProcess === true),
  )
  return set === '' ? undefined : { reason: 'hostProcess', detail: `${set} must not set securityContext.windowsOptions.hostProcess=true` }
}

const always = (id: string, checkPod: CheckPod): Check => ({ id, level: 'baseline', versions: [{ since: 0, checkPod }] })

export const baselineChecks: readonly Check[] = [
  always('appArmorProfile', appArmor),
  always('capabilities_baseline', capabilities),
  always('hostNamespaces', hostNamespaces),
  always('hostPathVolumes', hostPaths),
  always('hostPorts', hostPorts),
  { id: 'hostProbesAndHostLifecycle', level: 'baseline', versions: [{ since: 34, checkPod: hosts }] },
  always('privileged', privileged),
  {
    id: 'procMount',
    level: 'baseline',
    versions: [
      { since: 0, checkPod: procMount },
      { since: 35, checkPod: unless(hasUserNamespace, procMount) },
    ],
  },
  {
    id: 'seLinuxOptions',
    level: 'baseline',
    versions: [
      { since: 0, checkPod: seLinux(seLinuxTypes) },
      { since: 31, checkPod: seLinux([...seLinuxTypes, 'container_engine_t']) },
    ],
  },
  {
    id: 'seccompProfile_baseline',
    level: 'baseline',
    versions: [
      { since: 0, checkPod: seccompAnnotations },
      { since: 19, checkPod: seccomp },
    ],
  },
  {
    id: 'sysctls',
    level: 'baseline',
    versions: [
      { since: 0, checkPod: sysctls(since0) },
      { since: 27, checkPod: sysctls(since27) },
      { since: 29, checkPod: sysctls(since29) },
      { since: 32, checkPod: sysctls(since32) },
      { since: 37, checkPod: sysctls(since37) },
    ],
  },
  always('windowsHostProcess', hostProcess),
]
