/** Tests --feature-gates: the classification of upstream's table, the rules of the flag, and the reference page. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { kubernetesVersions } from '../../../src/base/kubernetes-version.js'
import { componentsOf, isAlwaysOff, notImplemented, readBy, reasonIn, withoutEffect } from '../../../src/cluster/config/gate-effects.js'
import { gatesPage } from '../../../src/cluster/config/gate-reference.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { readKubeletFlags, readKubeletFlagsOfAnyVersion } from '../../../src/cluster/join/settings.js'
import { apiGates } from '../../../src/kubernetes/api/gates/apis.js'
import { type GateName, gateAt, gateTable, isGateName, isGateOn } from '../../../src/kubernetes/api/gates/history.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import { changeable } from '../../support/gate-cases.js'

const root = new URL('../../../../', import.meta.url)
const names = Object.keys(gateTable) as GateName[]
const options = ['kubeApiServer', 'kubeControllerManager', 'kubeScheduler', 'kubelet', 'kubeProxy']
const settingsOf = (given, kubernetesVersion?, file = '') =>
  componentSettings(given, { read: () => file, simulated: true, controllers: controllerNames, kubernetesVersion })
const on = (option: string, gates: string, more = {}) => ({ [option]: { 'feature-gates': gates, ...more } })
const server = (gates: string, version?: string, more = {}) => settingsOf(on('kubeApiServer', gates, more), version)
const everywhere = (gates: string) => Object.assign({}, ...options.map((option) => on(option, gates)))

t.test('every gate that a release lets a user change is classified', async (t) => {
  const isClassified = (name) => componentsOf(name).length > 0 || reasonIn(withoutEffect, name) || reasonIn(notImplemented, name)
  const isChangeable = (name) => kubernetesVersions.some((version) => gateAt(name, version)?.isLocked === false)
  t.strictSame(
    names.filter((name) => isChangeable(name) && !isClassified(name)),
    [],
  )
  const listed = Object.values({ ...withoutEffect, ...notImplemented }).flatMap((gates) => gates.split(/\s+/))
  t.strictSame(
    listed.filter((name, i) => !isGateName(name) || listed.indexOf(name) < i),
    [],
    'listed gates exist, and are listed once',
  )
  t.strictSame(
    names.filter((name) => reasonIn(withoutEffect, name) && componentsOf(name).length > 0),
    [],
  )
})

t.test('a component reads each gate that is said to affect it, and no other', async (t) => {
  const sourceOf = (...folders: string[]) =>
    folders
      .flatMap((folder) =>
        readdirSync(new URL(`src/kubernetes/${folder}`, root), { recursive: true }).map((file) => `src/kubernetes/${folder}/${file}`),
      )
      .filter((file) => file.endsWith('.ts') && !/[\\/](generated|types)[\\/]|gates[\\/]table/.test(file))
      .map((file) => readFileSync(new URL(file, root), 'utf8'))
      .join('\n')
  const sources = {
    apiServer: sourceOf('apiserver', 'api', 'kubelet-api'),
    controllers: sourceOf('controllers'),
    scheduler: sourceOf('scheduler'),
    kubelet: sourceOf('node/kubelet'),
    proxy: sourceOf('node/proxy'),
  }
  /** Read on the component's behalf by kubelet-api/permissions.ts and cluster/config/gated-settings.ts. */
  const elsewhere = { kubelet: ['KubeletFineGrainedAuthz', 'KubeletCrashLoopBackOffMax'] }
  /** The same words as the name of a kind or of a declared feature. */
  const unrelated = {
    kubelet: ['ClusterTrustBundle', 'PodCertificateRequest'],
    scheduler: ['RestartAllContainersOnContainerExits'],
  }
  for (const [component, source] of Object.entries(sources)) {
    const words = new Set(source.match(/(?<=')[A-Z]\w+(?=')|(?<= )[A-Z]\w+(?=: )/g))
    const read = names.filter((name) => words.has(name) || elsewhere[component]?.includes(name))
    const said = names.filter((name) => componentsOf(name).includes(component as never))
    t.strictSame(
      read.filter((name) => !unrelated[component]?.includes(name) && !isAlwaysOff(name)),
      said,
      component,
    )
  }
  t.ok(Object.values(readBy).join(' ').split(/\s+/).every(isGateName))
})

t.test('the version decides which gates exist, their defaults and their locks', async (t) => {
  const defaults = (name: GateName) => kubernetesVersions.map((kubernetesVersion) => isGateOn(name, { kubernetesVersion }))
  t.strictSame(defaults('ImageVolume'), [false, true, true, true])
  t.strictSame(defaults('AllowServiceExternalIPs'), [true, true, true, true], 'older releases had the behaviour without the gate')
  t.strictSame(server('ImageVolume=true', '1.34').apiServer.gatesOn, ['ImageVolume'])
  t.strictSame(server('ImageVolume=false', '1.35').apiServer.gatesOff, ['ImageVolume'])
  t.throws(() => server('ImageVolume=false'), /cannot set feature gate ImageVolume to false, feature is locked to true/)
  t.doesNotThrow(() => server('PodIndexLabel=true', '1.34'))
  t.throws(() => server('PodIndexLabel=true', '1.35'), /unrecognized feature gate: PodIndexLabel \(removed in 1.35/)
  t.throws(() => server('NodeDeclaredFeatures=false', '1.34'), /unrecognized feature gate: NodeDeclaredFeatures \(added in 1.35/)
  t.throws(() => server('constructor=true'), /unrecognized feature gate: constructor/)
})

t.test('every gate can be set to its default, and every gate that is not locked can be turned off', async (t) => {
  for (const version of kubernetesVersions) {
    const defaults = names.flatMap((name) => (gateAt(name, version) ? `${name}=${gateAt(name, version).isOn}` : []))
    const same = settingsOf(everywhere(defaults.join()), version)
    const parts = ({ apiServer, controllerSettings, scheduler, kubelet, proxy }) => [
      apiServer,
      controllerSettings,
      scheduler,
      kubelet,
      proxy,
    ]
    t.notOk(
      parts(same).some((part) => part?.gatesOn || part?.gatesOff),
      version,
    )
    const off = changeable(version, false)
    for (const part of parts(settingsOf(everywhere(off.map((name) => `${name}=false`).join()), version))) t.strictSame(part.gatesOff, off)
  }
})

t.test('a gate that Troupe does not implement cannot be turned on', async (t) => {
  t.throws(() => server('HPAScaleToZero=true'), { code: 'InvalidOption', message: /sets HPAScaleToZero to true, which Troupe does not/ })
  t.throws(() => server('ContainerStopSignals=true'), /ContainerStopSignals to true, which Troupe does not implement/)
  t.throws(() => settingsOf(on('kubelet', 'KubeletEnsureSecretPulledImages=true'), '1.34'), /which Troupe does not implement/)
  t.throws(() => server('AllAlpha=true'), /CBORServingAndStorage, .* to true, which Troupe does not implement \(AllAlpha and AllBeta/)
  t.throws(() => server('DRADeviceTaints=true,DRADeviceTaintRules=true', '1.35'), /implements only for Kubernetes 1.36/)
})

t.test('1.37 adds, locks and removes gates, and lacks the API of pod groups', async (t) => {
  t.throws(() => server('HPAGeneration=false'), /added in 1.37/)
  t.throws(() => server('SidecarContainers=true', '1.37'), /removed in 1.37/)
  t.throws(() => server('HostnameOverride=false', '1.37'), /locked to true/)
  t.throws(() => server('GenericWorkload=true', '1.37'), /implements only for Kubernetes 1.36/)
  const gatesOff = ['DRADeviceTaintRules', 'DRADeviceTaints']
  t.strictSame(server(gatesOff.map((name) => `${name}=false`).join(), '1.37').scheduler.gatesOff, gatesOff)
})

t.test('AllBeta sets the beta gates that are not set by name, and dependencies are checked', async (t) => {
  const { gatesOff } = server('WatchList=true,AllBeta=false').apiServer
  t.ok(gatesOff.includes('PodLevelResources'))
  t.notOk(gatesOff.includes('WatchList') || gatesOff.includes('DRAPrioritizedList'))
  const dependency = /InPlacePodLevelResourcesVerticalScaling is enabled, but depends on features that are disabled: \[PodLevelResources\]/
  t.throws(() => server('PodLevelResources=false'), dependency)
  t.doesNotThrow(() => server('PodLevelResources=false', '1.35'), 'the gate that needs it is off by default')
  t.doesNotThrow(() => server('DynamicResourceAllocation=false', '1.34'), '1.34 has no dependencies')
})

t.test("the flag takes upstream's syntax", async (t) => {
  t.strictSame(server('kube:WatchList=F,kube:OpenAPIEnums=0,kube:PodDeletionCost=True').apiServer.gatesOff, ['OpenAPIEnums', 'WatchList'])
  t.throws(() => server('kube:WatchList=false,OpenAPIEnums=false'), /prefix consistently, do not mix use/)
  t.throws(() => server('wardle:WatchList=false'), /component not registered: wardle/)
  t.throws(() => settingsOf(on('kubelet', 'kube:WatchList=false')), /unrecognized feature gate: kube:WatchList/)
  t.throws(() => server('WatchList=no'), /sets WatchList to "no", it must be true or false/)
})

t.test('a gate that changes nothing gets a warning', async (t) => {
  t.match(server('AtomicFIFO=true,WatchListClient=false,GracefulNodeShutdown=true').warnings, [
    /^Feature gate WatchListClient has no effect in Troupe: it selects between code paths/,
    /^Feature gate GracefulNodeShutdown has no effect in Troupe: there is no systemd/,
  ])
  t.strictSame(settingsOf(on('kubelet', 'WatchList=false')).warnings, [
    "Feature gate WatchList has no effect in Troupe's kubelet, only in its kube-apiserver",
  ])
  t.notOk(settingsOf(everywhere('WatchList=false,SidecarContainers=true')).warnings)
})

t.test('the gates of optional APIs come with their version, and the components follow the API server', async (t) => {
  const all = { 'runtime-config': 'api/all=true' }
  t.notOk(
    server(
      Object.keys(apiGates)
        .map((name) => `${name}=true`)
        .join(),
      '1.36',
      all,
    ).apiServer.gatesOn,
  )
  t.throws(() => server('ClusterTrustBundle=true'), /requires --runtime-config to enable certificates/)
  const { apiServer, controllerSettings } = server('ClusterTrustBundle=false,DRADeviceTaints=false,WatchList=false', '1.36', all)
  t.strictSame(apiServer.gatesOff, ['ClusterTrustBundle', 'ClusterTrustBundleProjection', 'DRADeviceTaints', 'WatchList'])
  t.strictSame(controllerSettings.gatesOff, ['ClusterTrustBundle', 'ClusterTrustBundleProjection', 'DRADeviceTaints'])
  t.throws(
    () => settingsOf(on('kubeControllerManager', 'DRADeviceTaints=true'), '1.34'),
    /kube-apiserver's --feature-gates must set it too/,
  )
  t.doesNotThrow(() => settingsOf({ kubeApiServer: all, ...on('kubeScheduler', 'GangScheduling=true') }))
  t.strictSame(settingsOf(on('kubelet', 'KubeletFineGrainedAuthz=false'), '1.35').apiServer.gatesOff, ['KubeletFineGrainedAuthz'])
})

t.test('a setting is refused while its gate is off', async (t) => {
  const file = 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\ncrashLoopBackOff: {maxContainerRestartPeriod: 2s}\n'
  const given = { kubelet: { config: '/config' } }
  t.throws(() => settingsOf(given, '1.34', file), /crashLoopBackOff requires the feature gate KubeletCrashLoopBackOffMax/)
  t.equal(settingsOf(given, '1.34', `${file}featureGates: {KubeletCrashLoopBackOffMax: true}`).kubelet.maxRestartDelayMs, 2000)
})

t.test("a joining node accepts the gates of any release until it knows the cluster's", async (t) => {
  const node = (gates: string) => on('kubelet', gates) as never
  t.strictSame((await readKubeletFlagsOfAnyVersion(node('ExecProbeTimeout=false'))).gatesOff, ['ExecProbeTimeout'])
  await t.rejects(readKubeletFlagsOfAnyVersion(node('SidecarContainers=false')), { code: 'InvalidOption', message: /locked to true/ })
  const warnings: string[] = []
  await readKubeletFlags(node('KubeletPSI=false'), '1.34', (message) => warnings.push(message))
  t.match(warnings, [/KubeletPSI has no effect/])
})

t.test('the reference page is current', async (t) => {
  const page = new URL('docs/reference/feature-gates.md', root)
  if (process.env.UPDATE) writeFileSync(page, gatesPage())
  t.equal(readFileSync(page, 'utf8'), gatesPage(), 'run with UPDATE=1 to regenerate it')
})
