import { unmountBelow } from '../mount-points.js'
import type { CriOptions } from './connection.js'
import { connectCriRuntime } from './runtime.js'

/** Removes the pods and mounts of a node whose kubelet has stopped. Its directory can then be deleted safely. */
export async function resetCriNode(options: CriOptions, { keepPods }: { readonly keepPods: boolean }): Promise<void> {
  if (keepPods) return unmountBelow(options.directory)
  const runtime = connectCriRuntime(options)
  try {
    await Promise.all((await runtime.list()).sandboxes.map(({ id }) => runtime.removeSandbox(id)))
  } finally {
    runtime.close()
    await unmountBelow(options.directory)
  }
}
