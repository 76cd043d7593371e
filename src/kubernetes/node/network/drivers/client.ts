/** An actor's side of the pod network's socket (server.ts). */

import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { sendRequest } from '../../../../base/machine/http-request.js'
import { openTunnel, postRequest } from '../../../../base/machine/socket-request.js'
import type { DialTarget, NetworkClient } from '../protocol.js'

const reconnectMs = 100

export function connectNetwork(socketPath: string): NetworkClient {
  return {
    request: (name, params) => postRequest(socketPath, name, params),
    query: (name, params) => postRequest(socketPath, name, params),
    watch(listener) {
      const cancelled = new AbortController()
      const { signal } = cancelled
      async function follow(): Promise<void> {
        while (!signal.aborted)
          try {
            const response = await sendRequest({ socketPath, agent: false, signal })
            listener()
            await text(response)
          } catch {
            await delay(reconnectMs)
          }
      }
      void follow()
      return { cancel: () => cancelled.abort() }
    },
  }
}

/** Connects to an address in the pod network. Errors have the `code`, `address` and `port` of a failed net.connect(). */
export const dialPodNetwork: (socketPath: string, target: DialTarget, signal?: AbortSignal) => Promise<Socket> = openTunnel
