/** The JSON that both ends of a call agree on; see docs/reference/test-api.md. */

import { CodedError, messageOf } from '../../../base/errors.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import type { Cluster } from '../types.js'

export type Fields = Record<string, unknown>

export interface WireResponse {
  readonly status: number
  readonly text: string
}

/** What the synchronous members of a Cluster return. A session's responses carry it whenever it has changed. */
export interface LiveState {
  readonly state: Cluster['state']
  readonly clockOffsetMs: number
  readonly crashes: ReturnType<Cluster['crashes']>
  readonly nodes: ReturnType<Cluster['nodes']['list']>
  readonly chaos: ReturnType<Cluster['chaos']['active']>
  readonly instances: Reply
}

/** A result, or a Kubernetes Status whose `reason` is the error's code and whose `data` is its details. */
export interface Reply {
  readonly result?: unknown
  readonly status?: 'Failure'
  readonly code?: number
  readonly reason?: string
  readonly message?: string
  readonly data?: unknown
  /** The API server's warnings. */
  readonly warnings?: readonly string[]
  readonly liveVersion?: number
  readonly live?: LiveState
}

/** The result of session.open. */
export interface Description {
  readonly members: Pick<Cluster, 'name' | 'runtime' | 'kubernetesVersion'>
  readonly traceHeader: ReturnType<Cluster['trace']>['header']
}

function httpStatusOf(reason: string): number {
  if (reason === 'Internal') return 500
  if (reason === 'ResetIncomplete') return 409
  if (reason === 'NotRunning') return 503
  if (reason === 'DeadlineExceeded' || reason === 'WaitTimeout') return 504
  return /^(NoSuch|UnknownResource$)/.test(reason) ? 404 : 400
}

export function failureOf(error: unknown): Reply {
  const { code: reason = 'Internal', details: data } = Object(error)
  const code = data?.kind === 'Status' && data.code >= 400 ? data.code : httpStatusOf(reason)
  const status = {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    message: messageOf(error),
    reason: String(reason),
    code,
    data,
  } as const
  return status
}

export const responseOf = (reply: Reply): WireResponse => ({ status: reply.code ?? 200, text: `${exactJson(reply)}\n` })

/** Throws the reply's error. */
export function resultOf<T>({ result, status, reason = 'RequestFailed', message = '', data }: Reply, signal?: AbortSignal): T {
  if (status !== 'Failure') return result as T
  throw new CodedError(reason, message, { details: data, cause: reason === 'Aborted' ? signal?.reason : undefined })
}

export const notRemote = (action: string, advice: string): CodedError =>
  new CodedError('NotRemote', `Cannot ${action} from another process: ${advice}`)
