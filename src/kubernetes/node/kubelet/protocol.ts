/** The messages that a kubelet handles: the kubelet API and fault injection. */
import type { KubeletApiProtocol } from '../../kubelet-api/protocol.js'
import type { ScriptedExit } from '../runtime/runtime.js'

export type { KubeletResponse as NodeAnswer } from '../../kubelet-api/protocol.js'

export interface KubeletProtocol extends KubeletApiProtocol {
  calls: KubeletApiProtocol['calls'] & {
    /** Fault injection: kills the listed containers that are running, and belong to `podUid` if that is given. */
    killContainers: {
      params: { readonly podUid?: string | undefined; readonly ids: readonly string[] }
      result: { readonly killed: number }
    }
    /** Returns once this kubelet has reported its node's status. */
    sizeReport: { params: Record<never, never>; result: SizeReport }
    resetReport: { params: Record<never, never>; result: ResetReport }
    /** Changes a container of a simulated node. `changed` is false unless it is running, and for readiness also started. */
    changeContainer: {
      params: { readonly podUid: string; readonly id: string; readonly change: ContainerChange }
      result: { readonly changed: boolean }
    }
    /** The cluster is stopping: ends the containers within `graceMs` and starts no more. See shutdown.ts. */
    shutDown: { params: { readonly graceMs: number }; result: Record<never, never> }
    /** Kills all containers without reporting it, as in power-off.ts. The caller then stops the kubelet. Throws 'PowerOffFailed'. */
    powerOff: { params: { readonly losesUnsynced: boolean }; result: { readonly volumesCut: number } }
  }
}

export interface SizeReport {
  /** The resources whose capacity comes from the machine or the configuration. */
  readonly resources: readonly string[]
  /** Present if the reservations exceed the capacity. */
  readonly problem: string | undefined
}

/** What a reset needs to know before it rewrites the node's pods. */
export interface ResetReport {
  /** The ids of the running containers. */
  readonly running: readonly string[]
  /** False if the kubelet was still starting when the reset began. It then cannot resume pods. */
  readonly isHeld: boolean
}

export type ContainerChange =
  | ({ readonly type: 'exit' } & ScriptedExit)
  | { readonly type: 'log'; readonly text: string }
  | { readonly type: 'ready'; readonly ready: boolean }

/** Serves a RetainedIndex, and with a uid appended a RetainedPod. */
export const retainedLogsPath = '/logs/deleted/'

/** Pods by uid. */
export interface RetainedIndex {
  readonly deleted: readonly string[]
  /** Includes force-deleted pods whose containers are still stopping. */
  readonly present: readonly string[]
}

/** A deleted pod whose logs the kubelet still has. */
export interface RetainedPod {
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly labels: Readonly<Record<string, string>>
  /** `run` is the number of the last run, from 0. */
  readonly containers: readonly { readonly name: string; readonly run: number }[]
}
