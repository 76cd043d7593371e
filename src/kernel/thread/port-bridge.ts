/**
 * Multiplexes MessagePorts over an IPC channel between two processes. Each port has a number, which accompanies its messages, and a port
 * sent inside a message gets a new number. Order is preserved per port. Closing either end of a port closes the other, and losing the
 * channel closes all ports.
 */
import { MessageChannel, MessagePort } from 'node:worker_threads'

/** A message between two bridges. `carries` is the number of a port that is sent with it. */
export type Bridged =
  | { readonly type: 'message'; readonly port: number; readonly message: unknown; readonly carries?: number }
  | { readonly type: 'closed'; readonly port: number }

export interface PortBridge {
  /** Bridges a port under a number that both sides know. */
  adopt(port: MessagePort, number: number): void
  receive(message: Bridged): void
  /** Closes every port, after the channel was lost. */
  close(): void
}

/** Ports inside messages are numbered from `firstNumber`. Only the parent process sends ports. */
export function createPortBridge(send: (message: Bridged) => void, firstNumber: number): PortBridge {
  const ports = new Map<number, MessagePort>()
  let next = firstNumber
  let closed = false

  function adopt(port: MessagePort, number: number): void {
    ports.set(number, port)
    port.on('message', (message: unknown) => {
      const inner = portIn(message)
      if (!inner) return send({ type: 'message', port: number, message })
      const carries = next++
      adopt(inner, carries)
      send({ type: 'message', port: number, message: { ...(message as object), port: undefined }, carries })
    })
    port.on('close', () => {
      if (ports.delete(number) && !closed) send({ type: 'closed', port: number })
    })
  }

  return {
    adopt,
    receive(message) {
      const port = ports.get(message.port)
      if (message.type === 'closed') {
        ports.delete(message.port)
        return port?.close()
      }
      if (!port) return
      if (message.carries === undefined) return port.postMessage(message.message)
      const { port1, port2 } = new MessageChannel()
      adopt(port2, message.carries)
      port.postMessage({ ...(message.message as object), port: port1 }, [port1])
    },
    close() {
      closed = true
      for (const port of ports.values()) port.close()
      ports.clear()
    },
  }
}

function portIn(message: unknown): MessagePort | undefined {
  const port = (message as { port?: unknown } | undefined)?.port
  return port instanceof MessagePort ? port : undefined
}
