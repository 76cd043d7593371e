/**
 * A Link over a MessagePort. Frames sent in one event loop iteration are posted together at its end. Waking another thread costs more than
 * encoding a message, and a peer that receives a batch can also respond, and write to disk, in a batch. The port closes within about 1 ms
 * of the peer's death.
 */
import type { MessagePort } from 'node:worker_threads'
import type { Address } from '../address.js'
import type { Link } from '../link.js'

type Frame = Uint8Array<ArrayBuffer>

/** One port message: a frame, or several in order. */
type FrameBatch = Frame | readonly Frame[]

/** Frames of at least this size are transferred. Copying a smaller one is cheaper. */
const transferBytesMin = 16 * 1024

/** The flush functions of the links that have unsent frames. */
let pendingFlushes: (() => void)[] = []

function flushAll(): void {
  const due = pendingFlushes
  pendingFlushes = []
  for (const flush of due) flush()
}

export function createPortLink(port: MessagePort, peer: Address): Link {
  let closed = false
  let outbox: Frame[] = []
  const flush = (): void => {
    const frames = outbox
    const [first] = frames
    if (closed || !first) return
    outbox = []
    const large = frames.filter(({ byteLength }) => byteLength >= transferBytesMin).map(({ buffer }) => buffer)
    const batch: FrameBatch = frames.length === 1 ? first : frames
    port.postMessage(batch, large)
  }
  return {
    peer,
    send(frame) {
      if (closed) return
      if (outbox.push(frame) > 1) return
      if (pendingFlushes.push(flush) === 1) setImmediate(flushAll)
    },
    listen(onFrame, onClose) {
      port.on('message', (batch: FrameBatch) => {
        const frames = batch instanceof Uint8Array ? [batch] : batch
        for (const frame of frames) if (!closed) onFrame(frame)
      })
      port.on('messageerror', onClose)
      port.on('close', () => {
        closed = true
        onClose()
      })
    },
    close() {
      if (closed) return
      flush()
      closed = true
      port.close()
    },
  }
}
