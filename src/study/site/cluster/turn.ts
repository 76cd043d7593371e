/** The simulator's `turn` function for a browser: it calls `run` after all pending promise callbacks have run. */

// Each message is a task of its own, so all promise callbacks run before it. A timer would add milliseconds to every event.
const { port1, port2 } = new MessageChannel()
const waiting: (() => void)[] = []
port1.onmessage = () => waiting.shift()?.()

export function turn(run: () => void): void {
  waiting.push(run)
  port2.postMessage(0)
}
