/** cluster.pods: changes the containers of simulated pods. The kubelet reacts as it does to real ones. */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { isActorPod } from '../../../kubernetes/api/pods/actor-pods.js'
import { isPodTerminal } from '../../../kubernetes/api/pods/phase.js'
import type { Job } from '../../../kubernetes/api/types/batch-v1.js'
import type { ContainerStatus, Pod } from '../../../kubernetes/api/types/core-v1.js'
import { jobs, pods } from '../../../kubernetes/client/resources.js'
import type { ContainerChange, KubeletProtocol } from '../../../kubernetes/node/kubelet/protocol.js'
import { type Connection, unlessMissing } from './connection.js'
import type { AnyRef, Unstructured } from './kinds.js'
import { listAll } from './list-watch.js'
import type { NamespaceOptions } from './options.js'
import { type ContainerOptions, defaultContainer, podRef } from './pod-streams.js'
import { nameOf } from './resource-mapper.js'
import { explainTimeout } from './wait.js'
import { hasCondition } from './wait-condition.js'

export interface CrashOptions extends ContainerOptions {
  /** 1 to 255. Default 1, or 137 with the reason 'OOMKilled'. */
  readonly exitCode?: number
  /** The reason in the container's terminated state. Default 'Error'. */
  readonly reason?: 'Error' | 'OOMKilled'
  /** The termination message. The status has its last 4 KiB. */
  readonly message?: string
}

export interface FinishOptions extends NamespaceOptions {
  /** The termination message of each main container. The status has its last 4 KiB. */
  readonly message?: string
}

/**
 * Each call takes a pod or its name, waits until the container runs, and resolves when the API shows the change. Rejects with
 * 'NotSimulated' on other runtimes than sim, and on stopped or joined nodes.
 */
export interface ClusterPods {
  /** Makes a container fail. The pod's restartPolicy decides what follows. */
  crash(ref: AnyRef, options?: CrashOptions): Promise<void>
  /** Sets a container's readiness until it restarts, whether or not it has a probe. */
  setReady(ref: AnyRef, ready: boolean, options?: ContainerOptions): Promise<void>
  /** Appends lines to a container's log: up to 1 MiB per call, and 10 MiB per run of the container. */
  writeLog(ref: AnyRef, text: string, options?: ContainerOptions): Promise<void>
  /** Makes a pod's containers exit with 0; its restartPolicy must not be Always. For 'job/NAME', finishes pods until it is Complete. */
  finish(ref: AnyRef, options?: FinishOptions): Promise<void>
}

const pollMs = 25
const logCharsMax = 2 ** 20

const statusesOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
  ...(status?.ephemeralContainerStatuses ?? []),
]
const statusOf = (pod: Pod, container: string): ContainerStatus | undefined => statusesOf(pod).find(({ name }) => name === container)
const invalid = (message: string): CodedError => new CodedError('InvalidOption', message)

/** `changed` receives the UID of each pod before it is changed. */
export function createPods(connection: Connection, runtime: string, changed: (uid: string) => void): ClusterPods {
  const call = async (
    verb: string,
    ref: AnyRef,
    options: NamespaceOptions,
    work: (editor: PodEditor, object: Unstructured) => Promise<void>,
  ) => {
    let editor: PodEditor | undefined
    try {
      await connection.call(`${verb} ${nameOf(podRef(ref))}`, options, async (signal) => {
        if (runtime !== 'sim')
          throw new CodedError(
            'NotSimulated',
            `the cluster's runtime is ${runtime}, and only pods on sim can be changed. Use client.exec() or a fault.`,
          )
        const { resource, name, namespace } = await connection.mapper.target(podRef(ref), options.namespace, signal)
        editor = new PodEditor(connection, signal, changed)
        await work(editor, await connection.client.get(resource, name, { namespace, signal }))
      })
    } catch (error) {
      throw await explainTimeout(connection, error, editor?.last, { note: editor?.step })
    }
  }
  return {
    crash: (ref, options = {}) =>
      call('crash', ref, options, (editor, object) => {
        const reason = options.reason ?? 'Error'
        const code = options.exitCode ?? (reason === 'OOMKilled' ? 137 : 1)
        if (!Number.isInteger(code) || code < 1 || code > 255) throw invalid('exitCode must be from 1 to 255; for 0, use finish()')
        return editor.change(asPod(object), options.container, { type: 'exit', code, reason, message: messageOf(options) })
      }),
    setReady: (ref, ready, options = {}) =>
      call('set the readiness of', ref, options, (editor, object) => {
        if (typeof ready !== 'boolean') throw invalid('the second argument must be true or false')
        return editor.change(asPod(object), options.container, { type: 'ready', ready })
      }),
    writeLog: (ref, text, options = {}) =>
      call('write to the log of', ref, options, (editor, object) => {
        if (typeof text !== 'string' || text.length > logCharsMax)
          throw invalid('the text must be a string of at most 1,048,576 characters')
        return editor.change(asPod(object), options.container, { type: 'log', text })
      }),
    finish: (ref, options = {}) =>
      call('finish', ref, options, (editor, object) =>
        object.apiVersion === 'batch/v1' && object.kind === 'Job'
          ? editor.finishJob(object as Job, messageOf(options))
          : editor.finishPod(asPod(object), messageOf(options)),
      ),
  }
}

function messageOf({ message }: FinishOptions): string | undefined {
  if (message && message.length > logCharsMax) throw invalid('message must have at most 1,048,576 characters')
  return message
}

function asPod(object: Unstructured): Pod {
  if (isActorPod(object)) throw new CodedError('NotSimulated', 'the pod stands for an actor. Use kill() or a fault.')
  if (object.apiVersion === 'v1' && object.kind === 'Pod') return object as Pod
  throw invalid(`it is a ${object.kind}. Name one of its pods, which client.list('pods', { labelSelector }) finds.`)
}

/** The steps of one call. */
class PodEditor {
  /** What it waits for, and the object as last read. Both are shown after a timeout. */
  step = ''
  last: Unstructured | undefined
  readonly #connection: Connection
  readonly #signal: AbortSignal
  readonly #changed: (uid: string) => void

  constructor(connection: Connection, signal: AbortSignal, changed: (uid: string) => void) {
    this.#connection = connection
    this.#signal = signal
    this.#changed = changed
  }

  async change(given: Pod, named: string | undefined, change: ContainerChange): Promise<void> {
    const container = named ?? defaultContainer(given)
    const { containers = [], initContainers = [], ephemeralContainers = [] } = given.spec ?? {}
    const names = [...initContainers, ...containers, ...ephemeralContainers].map(({ name }) => name)
    if (!names.includes(container)) throw invalid(`it has no container "${container}"; its containers are: ${names.join(', ')}`)
    const lasting = [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')]
    if (change.type === 'ready' && !lasting.some(({ name }) => name === container))
      throw invalid(`"${container}" is an init or ephemeral container, which has no readiness`)
    let id: string | undefined
    await this.#untilPod(given, `Container "${container}" is not running.`, async (pod) => {
      if (!pod || isPodTerminal(pod))
        throw new CodedError('BadRequest', pod ? `the pod has ended with the phase ${pod.status?.phase}` : 'the pod was deleted')
      const status = statusOf(pod, container)
      id = status?.containerID
      return this.#send(pod, status, change)
    })
    if (change.type === 'log') return
    await this.#untilPod(given, 'The kubelet has not reported the change.', (pod) => {
      const status = pod && statusOf(pod, container)
      return !status?.state?.running || status.containerID !== id || (change.type === 'ready' && status.ready === change.ready)
    })
  }

  async finishPod(given: Pod, message: string | undefined): Promise<void> {
    if ((given.spec?.restartPolicy ?? 'Always') === 'Always') throw invalid('its restartPolicy is Always, so it cannot finish')
    await this.#untilPod(given, 'The pod has not succeeded.', async (pod) => {
      if (!pod || pod.status?.phase === 'Failed') throw new CodedError('BadRequest', pod ? 'the pod has failed' : 'the pod was deleted')
      await this.#succeed(pod, message)
      return isPodTerminal(pod)
    })
  }

  async finishJob({ metadata: { name, namespace = '', uid } }: Job, message: string | undefined): Promise<void> {
    const { client, clock } = this.#connection
    const signal = this.#signal
    this.step = 'The Job is not Complete.'
    for (;;) {
      this.last = await client.get(jobs, name, { namespace, signal })
      if (hasCondition(this.last, 'Complete')) return
      if (hasCondition(this.last, 'Failed')) throw new CodedError('BadRequest', 'the Job has failed')
      for (const pod of (await listAll(this.#connection, pods, { namespace, signal })).items)
        if (!isPodTerminal(pod) && pod.metadata.ownerReferences?.some((owner) => owner.uid === uid)) await this.#succeed(pod, message)
      await sleep(clock, pollMs, signal)
    }
  }

  /** Ends the containers that run now, including an init container. The kubelet stops the sidecars. */
  async #succeed(pod: Pod, message: string | undefined): Promise<void> {
    const { containers = [], initContainers = [] } = pod.spec ?? {}
    const exit = { type: 'exit', code: 0, reason: 'Completed' } as const
    for (const { name, restartPolicy } of initContainers) if (restartPolicy !== 'Always') await this.#send(pod, statusOf(pod, name), exit)
    for (const { name } of containers) await this.#send(pod, statusOf(pod, name), { ...exit, message })
  }

  /** Resolves to false if that run of the container has not started, or is over. */
  async #send({ metadata: { uid = '' }, spec }: Pod, status: ContainerStatus | undefined, change: ContainerChange): Promise<boolean> {
    const { context } = this.#connection
    const kubelet = `kubelet-${spec?.nodeName}`
    if (spec?.nodeName && !context.running().some(({ name }) => name === kubelet))
      throw new CodedError('NotSimulated', `its node "${spec.nodeName}" is stopped, or is not one of this cluster's own simulated nodes`)
    if (!status?.state?.running || !status.containerID) return false
    this.#changed(uid)
    const params = { podUid: uid, id: status.containerID.replace(/^.*\/\//, ''), change }
    return (await context.actor<KubeletProtocol>(kubelet).call('changeContainer', params, { signal: this.#signal })).changed
  }

  /** Polls, because a refused change must be tried again even if the pod's status stays the same. */
  async #untilPod({ metadata }: Pod, step: string, check: (pod: Pod | undefined) => boolean | Promise<boolean>): Promise<void> {
    const { client, clock } = this.#connection
    const signal = this.#signal
    this.step = step
    for (;;) {
      const pod = await client.get(pods, metadata.name, { namespace: metadata.namespace ?? '', signal }).catch(unlessMissing)
      this.last = pod
      if (await check(pod?.metadata.uid === metadata.uid ? pod : undefined)) return
      await sleep(clock, pollMs, signal)
    }
  }
}
