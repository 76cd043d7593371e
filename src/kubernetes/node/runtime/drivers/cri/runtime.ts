/** The Runtime port on containerd or another CRI runtime. All state is in the runtime, so either side can restart at any time. */
import { mkdirSync } from 'node:fs'
import type { Runtime, RuntimeEvent } from '../../runtime.js'
import { dialTcp } from '../client.js'
import { bindVolume, expandLocal, mountLocal, releaseLocal } from '../local-volumes.js'
import { removeLogs } from '../log-file.js'
import { readLogFile } from '../log-reader.js'
import { measureFileSystems } from '../measure-disks.js'
import { mountMemory } from '../mount-points.js'
import { prepareNodePath } from '../node-files.js'
import { directoryBytes, readVolumeFile } from '../volume-files.js'
import { CriConnection, type CriOptions } from './connection.js'
import { CriContainers } from './containers.js'
import { pullImage } from './images.js'
import { type CriInfo, describeRuntime } from './info.js'
import { monitor } from './monitor.js'
import { resourcesRequest } from './requests.js'
import { CriSandboxes } from './sandboxes.js'
import { execSync, refuseSession, streamingUrl } from './streaming.js'

export function connectCriRuntime(options: CriOptions): Runtime {
  const cri = new CriConnection(options)
  mkdirSync(cri.directory, { recursive: true, mode: 0o750 })
  const listeners = new Set<(event: RuntimeEvent) => void>()
  const emit = (event: RuntimeEvent) => {
    for (const listener of listeners) listener(event)
  }
  const sandboxes = new CriSandboxes(cri)
  const containers = new CriContainers(cri, (container) => emit({ type: 'container', container }))
  let isMonitored = false
  let lastInfo: CriInfo | undefined
  const info = async () => (lastInfo = await describeRuntime(cri))
  const knownInfo = async () => lastInfo ?? info()
  const sandboxAddress = async (id: string) => (await sandboxes.get(id)).config.ip
  const writtenBytes = async (id: string) => (await cri.call('ContainerStats', { id })).stats?.writableLayer?.usedBytes?.value ?? 0
  return {
    info,
    list: async () => ({ sandboxes: await sandboxes.list((id) => containers.runsIn(id)), containers: await containers.list() }),
    watch(listener) {
      listeners.add(listener)
      if (!isMonitored) void monitor(cri, { containers, sandboxes }, emit)
      isMonitored = true
      return { cancel: () => void listeners.delete(listener) }
    },
    pullImage: (image, _command, pull = { policy: 'IfNotPresent' }) => pullImage(cri, image, pull),
    listImages: async () =>
      (await cri.images('ListImages', {})).images.map((image) => ({
        names: [...image.repoDigests, ...image.repoTags],
        sizeBytes: image.size,
      })),
    runSandbox: async (config) => sandboxes.run(config, await knownInfo()),
    sandboxAddress,
    updateSandbox: async (id, resources) => sandboxes.update(id, resources, await knownInfo()),
    stopSandbox: (id) => sandboxes.stop(id),
    removeSandbox: (id) => sandboxes.remove(id),
    createContainer: async (sandboxId, config) => containers.create(await sandboxes.get(sandboxId), config, await knownInfo()),
    startContainer: (id) => containers.start(id),
    updateContainer: async (id, resources) => void (await cri.call('UpdateContainerResources', { id, linux: resourcesRequest(resources) })),
    stopContainer: (id, graceMs) => containers.stop(id, graceMs),
    removeContainer: (id) => containers.remove(id),
    execSync: (id, command, timeoutMs) => execSync(cri, id, command, timeoutMs),
    streamingUrl: (request) => streamingUrl(cri, request),
    exec: refuseSession,
    attach: refuseSession,
    dial: async (id, port, { tls = false, localhost = false } = {}) =>
      localhost ? refuseSession() : dialTcp(await sandboxAddress(id), port, tls),
    stats: () => containers.stats(),
    measure: () => containers.measure(),
    fileSystems: measureFileSystems,
    prepareHostPath: prepareNodePath,
    diskUsage: async (ids, directories) => ({
      containers: await Promise.all(ids.map((id) => writtenBytes(id).catch(() => 0))),
      directories: await Promise.all(directories.map(directoryBytes)),
    }),
    now: () => Date.now(),
    mountMemory,
    mountLocal: (volume) => mountLocal(volume, 'root'),
    bindVolume: (bind) => bindVolume(bind, 'root'),
    releaseLocal,
    expandLocal,
    readVolumeFile,
    readLog: readLogFile,
    removeLogs,
    close: () => cri.close(),
  }
}
