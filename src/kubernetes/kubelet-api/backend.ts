/** The kubelet as the HTTP handlers see it. */

import type { Clock } from '../../base/clock.js'
import { codeOf, messageOf } from '../../base/errors.js'
import type { ActorRef } from '../../kernel/context.js'
import { ApiError, badRequest } from '../api/meta/status.js'
import type { CreateHeaderCompression } from '../http/listener.js'
import type { KubeletApiProtocol, KubeletResponse } from './protocol.js'

export interface Backend {
  readonly kubelet: Pick<ActorRef<KubeletApiProtocol>, 'stream'>
  get(path: string, signal: AbortSignal): Promise<KubeletResponse>
  readonly clock: Clock
  readonly compression: CreateHeaderCompression
}

/** Converts the error of a kubelet's stream for a client. */
export function kubeletError(error: unknown): ApiError {
  const message = messageOf(error)
  if (codeOf(error) === 'NotFound') return new ApiError(404, 'NotFound', message)
  return codeOf(error) === 'BadRequest' ? badRequest(message) : dialError(message)
}

export function dialError(reason: string): ApiError {
  const message = `error dialing backend: ${reason}`
  return new ApiError(500, 'InternalError', `Internal error occurred: ${message}`, { causes: [{ message }] })
}

const chunkBytesMax = 64 * 1024

/** Splits a client's message for a stream to the kubelet, whose credit counts items of any size. */
export function* chunksOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += chunkBytesMax) yield bytes.subarray(at, at + chunkBytesMax)
}
