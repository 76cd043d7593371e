/** Installs a release and lets the operator set itself up, so that every run starts from a working installation. */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { formatDuration } from '../../../faults/verdicts/duration.js'
import { refusalsIn } from '../../../faults/verdicts/set-up.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Operator } from '../operator.js'
import type { Settings } from '../options.js'
import { objectId } from '../requests.js'
import type { OutsideService } from '../service/http.js'
import { isWebhookDown } from '../webhook-errors.js'
import type { PodHost, PodParts } from './pod-host.js'
import { gatewayService, onOperatorNode, operatorNode, podSpecOf, redirected, selects, webhookPorts } from './pod-template.js'
import { hookList } from './release.js'
import { awaitJobs, eventsIn } from './set-up-jobs.js'

interface Parts extends PodParts {
  readonly settings: Settings
  readonly operator: Operator
  readonly host: PodHost
  readonly service?: OutsideService | undefined
}

const pollMs = 50
/** Restarts have no back-off here, and a container may exit until another is up. So a crash loop needs both a count and a time. */
const crashLoop = { restarts: 5, ms: 10_000 }
const imageReasons = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName']
const logLines = 20

const nameOf = ({ kind, metadata }: Unstructured): string => `${kind} ${objectId(metadata)}`
const containersOf = ({ status }: Unstructured) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
const failure = (problem: string, details?: object): CodedError =>
  new CodedError('OperatorFailed', `Cannot install the operator: ${problem}`, { details })

export class Installer {
  readonly #parts: Parts
  readonly #deadline: number
  /** By pod and container, when it was first seen to have restarted. */
  readonly #crashingSince = new Map<string, number>()

  constructor(parts: Parts) {
    this.#parts = parts
    this.#deadline = parts.clock.monotonic() + parts.settings.installTimeoutMs
  }

  async run(): Promise<void> {
    const { cluster, observer, operator, release, settings, service } = this.#parts
    const installing = new AbortController()
    service?.handle(service.forward.bind(service), installing.signal)
    for (const name of new Set([release.namespace, release.deployment.metadata.namespace]))
      await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    await this.#untilReady(await this.#apply(release.prerequisites))
    await this.#apply(release.objects.filter(({ kind }) => kind === 'CustomResourceDefinition'))
    await this.#runHooks(release.preInstall)
    await observer.catchUp()
    observer.clear()
    await operator.start({ serve: (_, raw, send) => send(raw), onStart() {}, onExit() {} })
    try {
      const stored = await this.#apply(await this.#objects())
      // As in Helm without --wait. The operator may need what these hooks do.
      await this.#runHooks(release.postInstall, { canSkip: true })
      await this.#untilReady(stored)
      await this.#untilSetUp()
      await settings.setup?.(cluster)
    } finally {
      installing.abort()
      await operator.stop()
    }
    await observer.catchUp()
    await operator.locks.releaseAll()
  }

  async #objects(): Promise<Unstructured[]> {
    const { cluster, release, settings, port } = this.#parts
    const { deployment, replicas } = release
    const [service] = await cluster.apply(gatewayService(port))
    return release.objects.map((object) => {
      if (object === deployment) return redirected(object, { port, serviceIp: service?.spec.clusterIP, env: settings.env ?? {}, replicas })
      // A restarted webhook is then called as soon as it listens, without a wait for its probe.
      return selects(object, deployment) ? { ...object, spec: { ...object.spec, publishNotReadyAddresses: true } } : object
    })
  }

  /** An object may be subject to a webhook that is still starting. */
  async #apply(objects: readonly Unstructured[]): Promise<Unstructured[]> {
    const { cluster, release, settings, observer } = this.#parts
    if (objects.length === 0) return []
    let stored: Unstructured[] = []
    await this.#until(async () => {
      try {
        stored = await cluster.apply(objects.map(onOperatorNode), { namespace: release.namespace, timeoutMs: settings.installTimeoutMs })
        return undefined
      } catch (error) {
        if (!isWebhookDown(error)) throw error
        return 'a webhook to accept the objects'
      }
    })
    await observer.catchUp()
    return stored
  }

  async #runHooks(hooks: readonly Unstructured[], { canSkip = false } = {}): Promise<void> {
    const { cluster, operator } = this.#parts
    const finished: Unstructured[] = []
    for (const hook of hooks) {
      const [stored = hook] = await this.#apply([hook])
      if (hookList(hook, 'hook-delete-policy').includes('hook-succeeded')) finished.push(stored)
      try {
        if (hook.kind === 'Job' || hook.kind === 'Pod') await this.#until(() => this.#pendingHook(stored))
      } catch (error) {
        const { image, pod } = ((error as CodedError).details ?? {}) as { image?: string; pod?: Unstructured }
        const isOwn = [pod?.metadata.uid, pod?.metadata.ownerReferences?.[0]?.uid].includes(stored.metadata.uid)
        if (!canSkip || !isOwn || !pod) throw error
        const note = `The post-install hook ${nameOf(stored)} did not run, because its image "${image}" cannot be pulled.`
        operator.notes.push(note)
        this.#report(note)
        await cluster.delete(stored)
        await cluster.delete(pod, { gracePeriodSeconds: 0 })
      }
    }
    await cluster.delete(finished)
  }

  async #pendingHook(hook: Unstructured): Promise<string | undefined> {
    const { phase, conditions = [] } = this.#current(hook)?.status ?? { phase: 'Succeeded' }
    const has = (type: string): boolean =>
      conditions.some((one: Record<string, string>) => one['type'] === type && one['status'] === 'True')
    if (phase === 'Failed' || has('Failed')) throw failure([`the hook ${nameOf(hook)} failed`, ...(await this.#evidence())].join('\n'))
    return phase === 'Succeeded' || has('Complete') ? undefined : `the hook ${nameOf(hook)}`
  }

  /** One ready pod is enough, because a standby need not be ready. */
  async #untilReady(objects: readonly Unstructured[]): Promise<void> {
    const servers = objects.filter((one) => podSpecOf(one) && ['Deployment', 'StatefulSet'].includes(one.kind) && one.spec.replicas > 0)
    await this.#until(() => {
      const pending = servers.find((object) => !this.#current(object)?.status?.readyReplicas)
      const [refusal] = refusalsIn(eventsIn(this.#parts.observer))
      return pending && `${nameOf(pending)} to be ready${refusal ? ` (${this.#parts.observer.secrets.mask(refusal.message ?? '')})` : ''}`
    })
    await awaitJobs(this.#parts, objects as readonly KubeObject[], this.#deadline)
  }

  /** The operator may still be creating certificates and webhook configurations. */
  async #untilSetUp(): Promise<void> {
    const { clock, observer, operator, host, release, settings } = this.#parts
    let seen = observer.lastChange
    let idleMs = 0
    let latest = Number.POSITIVE_INFINITY
    await this.#until(() => {
      host.ports = webhookPorts(observer.objects() as Unstructured[], release.deployment)
      if (!operator.isConnected) return 'an API request from each replica'
      if (!operator.replicas.every(({ index }) => host.isServing(index))) return `its webhooks to listen on port ${host.ports.join(', ')}`
      // The first run reports an operator that never settles, and names the cause.
      latest = Math.min(latest, clock.monotonic() + settings.timeoutMs / 2)
      if (seen !== observer.lastChange) [seen, idleMs] = [observer.lastChange, 0]
      else if (!operator.isBusy()) idleMs += pollMs
      return idleMs >= 4 * settings.settleMs || clock.monotonic() > latest ? undefined : 'the operator to finish its start'
    })
  }

  /** `pending` says what is still awaited. */
  async #until(pending: () => Promise<string | undefined> | string | undefined): Promise<void> {
    const { clock, system, settings } = this.#parts
    for (let reported = ''; ; await sleep(clock, pollMs, system.signal)) {
      const awaited = await pending()
      if (!awaited) return
      if (awaited !== reported) this.#report(`Waiting for ${awaited}`)
      reported = awaited
      await this.#checkContainers()
      if (clock.monotonic() < this.#deadline) continue
      throw failure([`waited ${formatDuration(settings.installTimeoutMs)} for ${awaited}`, ...(await this.#evidence())].join('\n'))
    }
  }

  async #checkContainers(): Promise<void> {
    const now = this.#parts.clock.monotonic()
    for (const pod of this.#pods())
      for (const { name, image, state, restartCount, ready } of containersOf(pod)) {
        if (imageReasons.includes(state?.waiting?.reason)) {
          const advice = 'Pass an archive of the image with --image, or load it with "troupe image import --shared".'
          throw failure(`${nameOf(pod)} cannot get the image "${image}": ${state.waiting.message}\n${advice}`, { image, pod })
        }
        const key = `${pod.metadata.uid}/${name}`
        if (restartCount > 0 && !this.#crashingSince.has(key)) this.#crashingSince.set(key, now)
        const isLong = now - (this.#crashingSince.get(key) ?? now) > crashLoop.ms
        if (restartCount >= crashLoop.restarts && isLong && !ready && !state?.running && state?.terminated?.exitCode !== 0)
          throw failure([`container "${name}" of ${nameOf(pod)} is in a crash loop`, ...(await this.#evidence())].join('\n'))
      }
  }

  /** Warnings, and the logs of containers that are in trouble. */
  async #evidence(): Promise<string[]> {
    const { cluster, observer, operator } = this.#parts
    const objects = observer.objects() as Unstructured[]
    const uids = new Set(objects.map(({ metadata }) => metadata.uid))
    const warnings = objects.filter(
      ({ kind, type, involvedObject }) => kind === 'Event' && type === 'Warning' && uids.has(involvedObject?.uid),
    )
    const lines = warnings.slice(-5).map(({ involvedObject, message }) => `${involvedObject?.kind} ${involvedObject?.name}: ${message}`)
    if (operator.forbidden.size > 0) lines.push(`Forbidden requests: ${[...operator.forbidden].join(', ')}`)
    for (const pod of this.#pods())
      for (const { name, state, lastState, ready } of containersOf(pod)) {
        const { exitCode } = state?.terminated ?? lastState?.terminated ?? {}
        if (exitCode === 0 || (ready && exitCode === undefined)) continue
        const read = (previous: boolean) => cluster.client.logs(pod, { container: name, previous, tailLines: logLines }).catch(() => '')
        let log = await read(exitCode !== undefined && !state?.terminated)
        // The container may have restarted since its status was seen, and again between two reads.
        for (const previous of [false, true, false, true]) log ||= await read(previous)
        log ||= operator.output.slice(-logLines).join('\n')
        lines.push(`Container "${name}" of ${nameOf(pod)} ${exitCode === undefined ? 'is not ready' : `exited with code ${exitCode}`}`)
        lines.push(...(log.match(/.+/g) ?? []).map((line) => `  ${line}`))
      }
    return lines.map((line) => observer.secrets.mask(line))
  }

  #pods(): Unstructured[] {
    const objects = this.#parts.observer.objects() as Unstructured[]
    return objects.filter(({ kind, spec, metadata }) => kind === 'Pod' && spec.nodeName === operatorNode && !metadata.deletionTimestamp)
  }

  #current({ metadata: { uid } }: Unstructured): Unstructured | undefined {
    return (this.#parts.observer.objects() as Unstructured[]).find(({ metadata }) => metadata.uid === uid)
  }

  #report(description: string): void {
    this.#parts.settings.onProgress?.({ phase: 'installing', done: 0, of: 1, findings: 0, description })
  }
}
