/** Implements the actions of the pod state machine: setting up volumes, starting and stopping containers, and cleaning up. */

import { rethrowInvariant } from '../../../base/assert.js'
import { asCheck, asWork, sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import { findNamed, lookupBy } from '../../../base/memo.js'
import { podLogsOf } from '../../../base/node-layout.js'
import { isGateOn } from '../../api/gates/history.js'
import { inRelease } from '../../api/meta/promoted.js'
import { ConfigError } from '../../api/pods/config-error.js'
import type { EnvironmentSources } from '../../api/pods/environment.js'
import type { Container, PersistentVolume, Service, SleepAction, Volume } from '../../api/types/core-v1.js'
import { clusterTrustBundles, configMaps, endpoints, keyOf, secrets } from '../../client/resources.js'
import type { ContainerConfig, PulledImage, Runtime, Container as RuntimeContainer, RuntimeInfo } from '../runtime/runtime.js'
import { abandonmentCheck } from './abandonment.js'
import { AttachLimitError } from './attachments.js'
import { annotatedGroup, boundVolume, usedVolumes, VolumeError } from './claims.js'
import { briefWaitMs, runsContainers, skipsWaits } from './config.js'
import { type ContainerParts, containerConfig } from './container-config.js'
import { mountInPlace } from './data-volumes.js'
import { variablesOf } from './device-plugins/container-edits.js'
import { locateOnNode, setUpHostPath, withMountedProfile } from './host-paths.js'
import { ensureImage, readPullSecrets } from './image-pull.js'
import { refuseFailedPod } from './injected-faults.js'
import { setUpLocal } from './local-volumes.js'
import { linkLog } from './log-links.js'
import type { KubeletParts } from './parts.js'
import { describeUnsupported, hasFeature, unsupportedFields } from './pod-fields.js'
import {
  containerReference,
  containerSpec,
  isStaticPod,
  type PodAction,
  type PodEvent,
  type PodState,
  podReference,
  withRole,
} from './pod-state.js'
import { markAsMemory } from './power-off.js'
import { runHandler } from './probes.js'
import { allocatedPod, allocatedSpec } from './resize.js'
import { widenSandbox } from './resize-actions.js'
import { observeMount, volumePluginOf } from './timings.js'
import { formerVolumePath, ownVolumeDirectory, showInPodDirectory, volumePath } from './volume-layout.js'
import { nestedMountPoints } from './volume-uses.js'
import { type MountedVolume, persistentContent, type VolumeContent, type VolumeSources, volumeContent } from './volumes.js'

/** The resources that a pod worker holds for its pod. */
export interface PodSetup {
  /** Volumes by name. */
  readonly volumes: Map<string, MountedVolume>
  /** Monotonic time of the pod's arrival. It must not get ConfigMaps or Secrets that were cached earlier. */
  readonly arrivedAt: number
  /** Whether `state.ip` is reserved in the node's pool. A pod that finished under an earlier kubelet only remembers its address. */
  holdsAddress: boolean
  /** Called when the pod begins to terminate, to stop waiting for image pulls. */
  readonly onEnding: Set<() => void>
  /** The preStop hook of each container's last run, by container name. A hook runs once, however often the stop is repeated. */
  readonly preStops: Map<string, { readonly id: string; readonly done: Promise<void> }>
  /** The reading of the pod's imagePullSecrets, which the containers that start meanwhile share. */
  pullSecrets?: Promise<string[]> | undefined
  /** Aborted when the pod has left the node. */
  readonly removed: AbortSignal
}

/** However short the grace period, a container gets this long between the stop signal and SIGKILL. */
const stopMinimumMs = 2_000
/** Setting up a volume may wait for nothing, so the kubelet's other work gets a turn after this many. */
const volumesPerTurn = 50

export function podDirectory({ config }: KubeletParts, { pod }: PodState): string {
  return `${config.directory}/pods/${pod.metadata.uid ?? ''}`
}

/** Returns `<directory>/logs/<namespace>_<name>_<uid>`, the layout of /var/log/pods. */
export function logDirectory({ config }: KubeletParts, { pod }: PodState): string {
  const { namespace = '', name, uid = '' } = pod.metadata
  return `${podLogsOf(config.directory)}/${namespace}_${name}_${uid}`
}

export function logPath(parts: KubeletParts, state: PodState, container: string, attempt: number): string {
  return `${logDirectory(parts, state)}/${container}/${attempt}.log`
}

function sourcesOf(
  parts: KubeletParts,
  state: PodState,
  { volumes, arrivedAt }: PodSetup,
  checkAbandonment: () => void,
): VolumeSources & EnvironmentSources {
  const pod = allocatedPod(state)
  const { readVolumeFile } = parts.runtime
  const namespace = pod.metadata.namespace ?? ''
  return {
    pod,
    podIp: state.ip ?? '',
    hostIp: parts.nodeIp,
    services: parts.services(),
    masterNamespace: 'default',
    allocatable: { ...parts.node().status?.allocatable, ...state.allocated?.limits },
    volumeFile: readVolumeFile && ((volume, path) => readVolumeFile(volumes.get(volume)?.hostPath ?? '', path)),
    async configMap(name) {
      checkAbandonment()
      if (name !== 'kube-root-ca.crt') return parts.objects.get(configMaps, namespace, name, arrivedAt)
      // Nearly every pod mounts the root CA. It hardly ever changes, and a simulated pod cannot read it.
      if (parts.config.runtime !== 'sim') return parts.objects.get(configMaps, namespace, name)
      return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { 'ca.crt': '' } }
    },
    async secret(name) {
      checkAbandonment()
      return parts.objects.get(secrets, namespace, name, arrivedAt)
    },
    attached: (volume) => parts.attachments.acquire(state, volume),
    async trustBundles() {
      const bundles = await parts.objects.list(inRelease(clusterTrustBundles, parts.config))
      return bundles ?? parts.objects.list({ ...clusterTrustBundles, version: 'v1alpha1' })
    },
    podCertificate: (place, projection) => parts.certificates.credentials(pod, place, projection),
    // Nothing could read a simulated pod's token, and signing one is a large part of the pod's cost.
    token: async (request) => (parts.config.runtime === 'sim' ? '' : (await parts.tokens.issue(pod, request)).token),
  }
}

/** Creates or refreshes volumes, by default all that the pod uses. A failure does not stop the others, and is thrown at the end. */
export async function setUpVolumes(
  parts: KubeletParts,
  state: PodState,
  setup: PodSetup,
  volumes: readonly Volume[] = usedVolumes(parts, state.pod),
): Promise<void> {
  if (!volumes.length) return
  // The containers of a terminating pod still need their volumes refreshed.
  const checkAbandonment = abandonmentCheck(() => state.ending !== undefined && state.volumes !== 'ready')
  const sources = sourcesOf(parts, state, setup, checkAbandonment)
  const failures: VolumeError[] = []
  for (const [done, volume] of volumes.entries()) {
    if (done > 0 && done % volumesPerTurn === 0)
      await sleep(parts.context.clock, 0, setup.removed, asWork(`setting up the volumes of pod ${keyOf(state.pod)}`))
    checkAbandonment()
    let persistent: PersistentVolume | undefined
    const startedAt = parts.context.steadyClock.monotonic()
    try {
      persistent = await boundVolume(parts, state, volume, setup.arrivedAt)
      parts.volumes.attach?.(state.pod, volume)
      if (volume.image && !isGateOn('ImageVolume', parts.config))
        throw new Error('no volume plugin matched: the ImageVolume feature gate is off')
      const content = await (persistent ? persistentContent(persistent, sources) : volumeContent(volume, sources))
      const byDriver = content.type === 'csi' ? await parts.csi?.setUp(state, volume, content.persistent) : undefined
      const mount = (located: VolumeContent) => mountVolume(parts, state, setup, volume, located)
      const mounted = byDriver ?? (await mountInPlace(parts, state, { volume, persistent, content }, mount))
      setup.volumes.set(volume.name, { ...mounted, group: annotatedGroup(persistent) })
      observeMount(parts, volumePluginOf(volume, persistent), startedAt, 'success')
    } catch (error) {
      rethrowInvariant(error)
      observeMount(parts, volumePluginOf(volume, persistent), startedAt, 'fail-unknown')
      if (error instanceof AttachLimitError) throw error
      const step = persistent?.spec?.volumeMode === 'Block' ? 'MapVolume.MapPodDevice' : 'MountVolume.SetUp'
      failures.push(error instanceof VolumeError ? error : VolumeError.at(step, (persistent?.metadata ?? volume).name, error))
    }
  }
  if (failures.length) throw new AggregateError(failures, failures.map(messageOf).join('; '))
}

async function mountVolume(
  parts: KubeletParts,
  state: PodState,
  { volumes }: PodSetup,
  volume: Volume,
  content: VolumeContent,
): Promise<MountedVolume> {
  const { name, persistentVolumeClaim } = volume
  if (content.type === 'local') return setUpLocal(parts, state, volume, content)
  if (content.type === 'image') return { hostPath: '', readOnly: true, image: { name: content.image, pullPolicy: content.pullPolicy } }
  if (content.type === 'host') {
    const mounted = await setUpHostPath(parts, state, content, persistentVolumeClaim?.readOnly === true)
    if (!content.csiName) return mounted
    return { ...mounted, mounted: await showInPodDirectory(parts, state.pod, volumePath('csi', content.csiName), mounted) }
  }
  const directory = ownVolumeDirectory(parts.config, state.pod, volume)
  if (parts.volumes.move && !volumes.has(name))
    await parts.volumes.move(`${podDirectory(parts, state)}/${formerVolumePath(name)}`, directory)
  if (content.type === 'files') {
    const mountPoints = runsContainers(parts.config) ? nestedMountPoints(state.pod, name) : []
    return { hostPath: await parts.volumes.setUp(directory, { ...content, mountPoints }), generated: true, readOnly: true, managed: true }
  }
  const hostPath = await parts.volumes.setUp(directory, content)
  if (content.type !== 'empty') return { hostPath, readOnly: persistentVolumeClaim?.readOnly === true }
  if (!content.memory) return { hostPath, isEmptyDir: true, managed: true }
  if (parts.config.runtime !== 'sim') await markAsMemory(parts, podDirectory(parts, state), name)
  const inMemory = await parts.runtime.mountMemory(hostPath, content.memory)
  // If the runtime cannot mount a tmpfs, the volume stays on disk and the pod gets a warning.
  if (!inMemory && !volumes.has(name))
    parts.recorder.event(
      podReference(state.pod),
      'Warning',
      'VolumeMediumNotSupported',
      `Volume "${name}" is on disk: the container runtime of this node has no medium "Memory"`,
    )
  return { hostPath, isEmptyDir: true, mounted: inMemory, managed: true }
}

const withPreStop = lookupBy(({ lifecycle }: Container) => lifecycle?.preStop !== undefined)

type StartAction = Extract<PodAction, { type: 'start-container' }>

/**
 * Pulls, creates and starts a container, then runs its postStart hook. Returns the final event, which reports a failure or the hook's
 * result.
 */
export async function startContainer(
  parts: KubeletParts,
  state: PodState,
  setup: PodSetup,
  { name, attempt }: StartAction,
  dispatch: (event: PodEvent) => void,
): Promise<PodEvent | undefined> {
  const { runtime } = parts
  const spec = allocatedSpec(state, name)
  const failed = (reason: string, error: unknown): PodEvent => ({ type: 'container-failed', name, reason, message: messageOf(error) })
  if (!spec) return failed('CreateContainerConfigError', new Error(`container "${name}" is not in the pod's spec`))
  const recordEvent = (reason: string, message: string) => parts.recorder.event(containerReference(state, name), 'Normal', reason, message)
  const info = await parts.runtimeInfo()
  const refusal = checkFields(parts, state, name, info)
  if (refusal) return failed('CreateContainerConfigError', new Error(refusal))
  let image: PulledImage | undefined
  try {
    image = state.ending ? undefined : await untilEnding(setup, pullImages(parts, state, setup, spec, recordEvent))
  } catch (error) {
    rethrowInvariant(error)
    const code = codeOf(error)
    return failed(
      code === 'InvalidImageName' || code === 'ErrImageNeverPull' ? code : code === 'RuntimeDown' ? 'CreateContainerError' : 'ErrImagePull',
      error,
    )
  }
  if (!image) return { type: 'container-failed', name, reason: 'ContainerCreating', message: '' }
  if (image.standIn) recordEvent('StandInImage', image.standIn)
  for (const warning of image.warnings ?? []) parts.recorder.event(containerReference(state, name), 'Warning', 'ImageIncomplete', warning)
  let id: string
  try {
    const checkAbandonment = abandonmentCheck(() => state.ending !== undefined)
    const sources = { ...sourcesOf(parts, state, setup, checkAbandonment), services: await reachableServices(parts, info) }
    const given = {
      attempt,
      logPath: logPath(parts, state, name, attempt),
      volumes: setup.volumes,
      config: parts.config,
      sources,
      image,
      info,
    }
    refuseFailedPod(parts.context, state.pod.metadata.uid ?? '')
    // Check that the volumes still exist. Otherwise the runtime might create an empty directory in place of the lost data.
    for (const mount of spec.volumeMounts ?? []) await setup.volumes.get(mount.name)?.verify?.()
    await widenSandbox(parts, state)
    id = await runtime.createContainer(state.sandboxId ?? '', await configWithDevices(parts, state, setup, spec, given))
  } catch (error) {
    rethrowInvariant(error)
    return failed(
      error instanceof ConfigError || codeOf(error) === 'CreateContainerConfig' ? 'CreateContainerConfigError' : 'CreateContainerError',
      error,
    )
  }
  // Listing the whole node is costly, and a first run has no predecessors.
  const runs =
    attempt > 0 ? (await runtime.list()).containers.filter((each) => each.podUid === state.pod.metadata.uid && each.name === name) : []
  dispatch({ type: 'container-created', name, id, image: spec.image, imageId: image.id })
  recordEvent('Created', namesContainers(parts) ? `Created container: ${name}` : 'Container created')
  await removeOldRuns(runtime, runs)
  return runContainer(parts, state, setup, spec, { id, attempt }, dispatch)
}

async function configWithDevices(
  parts: KubeletParts,
  state: PodState,
  setup: PodSetup,
  spec: Container,
  given: ContainerParts,
): Promise<ContainerConfig> {
  const { devices, dra } = parts
  const locate = (path: string) => locateOnNode(parts, path)
  const prepare = (path: string) => setUpHostPath(parts, state, { type: 'host', path, hostType: '' }, false)
  const edits = devices ? await untilEnding(setup, devices.preStart(state.pod, spec.name, setup.removed)) : []
  if (!edits) throw new ConfigError('the pod is terminating')
  const plain = withMountedProfile(parts, await containerConfig(state, spec, { ...given, deviceEnv: variablesOf(edits) }))
  const config = devices ? await devices.addDevices(plain, edits, { locate, prepare }) : plain
  return dra ? dra.addDevices(state.pod, spec, config, locate) : config
}

async function runContainer(
  parts: KubeletParts,
  state: PodState,
  setup: PodSetup,
  spec: Container,
  { id, attempt }: { readonly id: string; readonly attempt: number },
  dispatch: (event: PodEvent) => void,
): Promise<PodEvent | undefined> {
  const { runtime } = parts
  const { name } = spec
  const at = parts.context.clock.now()
  try {
    await runtime.startContainer(id)
  } catch (error) {
    const message = messageOf(error)
    return {
      type: 'container-failed',
      name,
      reason: 'RunContainerError',
      message,
      exit: { code: 128, reason: 'StartError', message, startedAt: 0, finishedAt: at, containerId: id },
    }
  }
  // Housekeeping makes up for a failure.
  void linkLog(parts, { id, name, logPath: logPath(parts, state, name, attempt) }).catch(() => {})
  const started = namesContainers(parts) ? `Started container ${name}` : 'Container started'
  parts.recorder.event(containerReference(state, name), 'Normal', 'Started', started)
  const hook = spec.lifecycle?.postStart
  dispatch({ type: 'container-started', name, id, hook: hook !== undefined })
  if (!hook) return undefined
  if (hook.sleep) await sleepInHook(parts, state, setup, sleepMsOf(parts, hook.sleep))
  const { ok, message } = await runHandler(hook, { container: spec, containerId: id, podIp: state.ip ?? '' }, parts, 0)
  if (ok) return { type: 'hook-done', name, id }
  logHookFailure(parts, state, name, 'postStart', message)
  return { type: 'hook-failed', name, id, message }
}

/** Whether the events Created and Started have the container's name in their message. */
const namesContainers = ({ config }: KubeletParts): boolean => minorOf(config.kubernetesVersion) < 35

/** A hook's output can hold secrets, so its event does not quote it. */
function logHookFailure({ context }: KubeletParts, { pod }: PodState, container: string, hook: string, error: string): void {
  context.log.info('lifecycle hook failed', { pod: keyOf(pod), container, hook, error })
}

function sleepMsOf({ config }: KubeletParts, { seconds }: SleepAction): number {
  return skipsWaits(config) ? briefWaitMs : Number(seconds) * 1000
}

/** Returns why the container must not start. Also warns of an ephemeral container's fields; the sandbox has warned of the rest. */
function checkFields({ config, recorder }: KubeletParts, state: PodState, name: string, info: RuntimeInfo): string {
  const own = unsupportedFields(state.pod, info, name)
  for (const message of describeUnsupported(own)) recorder.event(containerReference(state, name), 'Warning', 'UnsupportedField', message)
  if (!runsContainers(config)) return ''
  return describeUnsupported([...unsupportedFields(state.pod, info), ...own].filter(({ security }) => security)).join('; ')
}

/** Pulls the container's image, which it returns, and those of its image volumes. */
async function pullImages(
  parts: KubeletParts,
  state: PodState,
  setup: PodSetup,
  spec: Container,
  record: (reason: string, message: string) => void,
): Promise<PulledImage> {
  setup.pullSecrets ??= readPullSecrets(parts, state).finally(() => (setup.pullSecrets = undefined))
  const pull = { pod: state.pod, configs: await setup.pullSecrets, record }
  const pulled = await ensureImage(parts, spec, pull)
  for (const { name } of spec.volumeMounts ?? []) {
    const image = setup.volumes.get(name)?.image
    if (image) await ensureImage(parts, { image: image.name, imagePullPolicy: image.pullPolicy }, pull)
  }
  return pulled
}

/** The result of `work`, or undefined as soon as the pod begins to terminate. */
export function untilEnding<T>({ onEnding }: PodSetup, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const abandon = () => resolve(undefined)
    onEnding.add(abandon)
    work.finally(() => onEnding.delete(abandon)).then(resolve, reject)
  })
}

/** Without root, the process runtime cannot serve port 443 of the `kubernetes` Service, so pods get the API server's own address. */
async function reachableServices({ config, objects, services }: KubeletParts, info: RuntimeInfo): Promise<readonly Service[]> {
  if (config.runtime !== 'process' || hasFeature(info, 'users')) return services()
  const { addresses, ports } = (await objects.get(endpoints, 'default', 'kubernetes'))?.subsets?.[0] ?? {}
  const clusterIP = addresses?.[0]?.ip
  return services().map((service) =>
    clusterIP && service.metadata.namespace === 'default' && service.metadata.name === 'kubernetes'
      ? { ...service, spec: { clusterIP, ports } }
      : service,
  )
}

/** Keeps the previous run for its log and last state, and removes older ones with their logs (MaxPerPodContainer 1). */
async function removeOldRuns(runtime: Runtime, runs: readonly RuntimeContainer[]): Promise<void> {
  const [previous, ...older] = runs.filter(({ state }) => state.type === 'exited').sort((a, b) => b.attempt - a.attempt)
  for (const { id, logPath: path } of older) {
    await runtime.removeContainer(id)
    if (path !== previous?.logPath) await runtime.removeLogs(path)
  }
}

/** Runs the preStop hook within the grace period, then sends the stop signal, then SIGKILL. */
export async function stopContainer(
  parts: KubeletParts,
  state: PodState,
  setup: PodSetup,
  { name, id, graceMs, runPreStop, isUrgent }: Extract<PodAction, { type: 'stop-container' }>,
): Promise<void> {
  const { clock } = parts.context
  const sidecars = state.ending ? withRole(state.containers, 'sidecar') : []
  const runsHooks = runPreStop && graceMs > 0
  // Sidecars are signalled last, but their preStop hooks start together with the other containers' (KEP-753).
  for (const hooked of runsHooks && state.ending ? withPreStop(state.pod.spec?.initContainers, true) : []) {
    const sidecar = findNamed(sidecars, hooked.name)
    if (sidecar?.phase === 'running' && sidecar.id) void preStop(parts, state, setup, sidecar.name, sidecar.id, graceMs)
  }
  const hook = runsHooks ? preStop(parts, state, setup, name, id, graceMs) : undefined
  const deadline = clock.monotonic() + graceMs
  if (hook)
    await new Promise<void>((resolve) => {
      const timer = clock.after(graceMs, resolve, asCheck(`the grace period of pod ${keyOf(state.pod)}`))
      void hook.finally(() => timer.cancel()).then(resolve)
    })
  // The container can end during its hook, and a pod that a reset restores takes over its id.
  const record = findNamed(state.containers, name)
  if (hook && record?.id === id && record.phase === 'exited') return
  const hasWaited = hook !== undefined || findNamed(sidecars, name) !== undefined
  await parts.runtime.stopContainer(
    id,
    Math.max(isUrgent && !hasWaited ? 0 : stopMinimumMs, hasWaited ? deadline - clock.monotonic() : graceMs),
  )
}

/** Starts the container's preStop hook if it has not started yet. Returns undefined if there is no hook. Never rejects. */
function preStop(
  parts: KubeletParts,
  state: PodState,
  setup: PodSetup,
  name: string,
  id: string,
  graceMs: number,
): Promise<void> | undefined {
  const container = containerSpec(state.pod, name)
  const hook = container?.lifecycle?.preStop
  const { preStops } = setup
  if (!hook) return undefined
  const run = async () => {
    if (hook.sleep) return sleepInHook(parts, state, setup, Math.min(sleepMsOf(parts, hook.sleep), graceMs))
    const { ok, message } = await runHandler(hook, { container, containerId: id, podIp: state.ip ?? '' }, parts, graceMs)
    if (ok) return
    logHookFailure(parts, state, name, 'preStop', message)
    parts.recorder.event(containerReference(state, name), 'Warning', 'FailedPreStopHook', 'PreStopHook failed')
  }
  if (preStops.get(name)?.id !== id) preStops.set(name, { id, done: run() })
  return preStops.get(name)?.done
}

function sleepInHook({ context }: KubeletParts, { pod }: PodState, { removed }: PodSetup, ms: number): Promise<void> {
  const kind = ms <= briefWaitMs ? 'container' : 'timer'
  return sleep(context.clock, ms, removed, { kind, what: `a sleep hook of pod ${keyOf(pod)}` }).catch(() => {})
}

/** Stops the sandbox and releases its address and volumes. Containers and logs are kept for inspection. */
export async function cleanUp(parts: KubeletParts, state: PodState, setup: PodSetup): Promise<void> {
  parts.hostPorts.close(state.pod)
  if (state.sandboxId) await parts.runtime.stopSandbox(state.sandboxId)
  if (state.ip && setup.holdsAddress && !state.pod.spec?.hostNetwork) parts.addresses.release(state.ip)
  setup.holdsAddress = false
  if (parts.dra) await parts.dra.release((uid) => uid === state.pod.metadata.uid)
  if (parts.csi) await parts.csi.tearDown(state)
  await parts.volumes.remove(podDirectory(parts, state))
  // Housekeeping repeats this after a failure.
  if ([...setup.volumes.values()].some(({ mounted }) => mounted)) await parts.runtime.releaseLocal?.(parts.config.directory).catch(() => {})
  parts.attachments.release(state.pod.metadata.uid ?? '')
  parts.tokens.forget(state.pod.metadata.uid ?? '')
  parts.certificates.forget(state.pod.metadata.uid ?? '')
}

/** Removes the pod's sandboxes, containers and logs, except logs that are retained. */
export async function removePodRemains(parts: KubeletParts, state: PodState): Promise<void> {
  // A static pod can return with the same uid, and must then start with empty logs.
  const retained = isStaticPod(state.pod) ? undefined : parts.retainedLogs
  if (retained) await retained.add(state, logDirectory(parts, state))
  const { sandboxes } = await parts.runtime.list()
  for (const { id, config } of sandboxes) if (config.uid === state.pod.metadata.uid) await parts.runtime.removeSandbox(id)
  if (!retained) await parts.runtime.removeLogs(logDirectory(parts, state))
}
