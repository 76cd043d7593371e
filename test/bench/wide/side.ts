/** What a row of the wide benchmark can do to a cluster. It is the same for Troupe and for upstream. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { run } from '../../support/kubectl.js'
import { accessOf, ask } from '../client.js'
import { connectHttp2 } from '../client-http2.js'

const writers = 16

export const range = (length: number): number[] => Array.from({ length }, (_, i) => i)

export async function sideOf({ kubeconfig, kubeconfigPath }) {
  const access = accessOf(kubeconfig)
  const connection = await connectHttp2(access)
  const request = async (method: string, path: string, body?: unknown) => JSON.parse(String(await ask(connection, method, path, body)))

  /** Calls `onEvent` for the existing objects and each change. Resolves with the function that ends the watch. */
  async function watch(path: string, onEvent: (object, type: string) => void): Promise<() => void> {
    let version = '0'
    let response: IncomingMessage
    async function open(): Promise<void> {
      ;[response] = await once(get(`${access.server}${path}?watch=1&resourceVersion=${version}`, access), 'response')
      if (response.statusCode !== 200) throw new Error(`Cannot watch ${path}: status ${response.statusCode}`)
      createInterface(response)
        .on('error', () => {})
        .on('line', (line) => {
          const { object, type } = JSON.parse(line)
          if (type === 'ERROR') throw new Error(`The watch of ${path} failed: ${object.message}`)
          version = object.metadata.resourceVersion
          onEvent(object, type)
        })
      // Upstream ends a watch that falls behind.
      response.on('end', open)
    }
    await open()
    return () => response.off('end', open).destroy()
  }

  /** Starts `work`, and resolves when `count` different objects at `path` have been seen in a state that `isDone` accepts. */
  async function until(path: string, count: number, isDone: (object, type: string) => unknown, work: () => Promise<unknown>) {
    const done = new Set<string>()
    const all = Promise.withResolvers<void>()
    const end = await watch(path, (object, type) => isDone(object, type) && done.add(object.metadata.uid).size === count && all.resolve())
    await Promise.all([work(), all.promise]).finally(end)
  }

  /** Resolves when the writes of earlier work, such as its Events, have ended. Heartbeats go on. */
  async function quiet(): Promise<void> {
    const revision = async () => Number((await request('GET', '/api/v1/namespaces?limit=1')).metadata.resourceVersion)
    for (let before = 0, now = await revision(); now - before > 2; [before, now] = [now, await revision()]) await pause(200)
  }

  const inParallel = (count: number, send: (i: number) => Promise<unknown>) =>
    Promise.all(
      range(writers).map(async (first) => {
        for (let i = first; i < count; i += writers) await send(i)
      }),
    )

  async function kubectl(args: readonly string[], input?: string): Promise<string> {
    const { code, stdout, stderr } = await run(args, { kubeconfig: kubeconfigPath, input })
    if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`)
    return stdout
  }

  const createAll = (path: string, count: number, make: (i: number) => object) => inParallel(count, (i) => request('POST', path, make(i)))
  return { kubeconfigPath, connection, request, watch, until, quiet, inParallel, createAll, kubectl, close: () => connection.close() }
}
