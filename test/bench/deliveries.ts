/** Measures watch latency: the time from sending a create request until each of many watchers receives its event. */
import { type Access, ask, type Connection, connectAll } from './client.js'
import { configMap, own, pathOf, type Server } from './requests.js'

/** Enough writes that the few delayed by garbage collection are less than 1% of them. */
const writesMin = 400
const writesEachMin = 10
/** Unmeasured warm-up writes per writer, during which the server collects the garbage from setting up the new connections. */
const writesBefore = 3

interface Audience {
  /** Makes the object names unique across rounds. */
  readonly round: number
  readonly connect: (access: Access) => Promise<Connection>
  /** The number of connections that the watchers share. */
  readonly connections: number
}

/** A write whose event has not yet reached every watcher. */
interface Write {
  readonly counts: boolean
  readonly sentAt: number
  /** The number of watchers that have not seen the event yet. */
  missing: number
  readonly seen: () => void
}

/**
 * Returns one latency in milliseconds per write and watcher. A writer sends its next write only after all watchers have seen its previous
 * one.
 */
export async function deliveries({ access }: Server, watchers: number, writers: number, audience: Audience): Promise<number[]> {
  const writing = await connectAll(access, writers, audience.connect)
  const watching = await connectAll(access, Math.min(watchers, audience.connections), audience.connect)
  const base = pathOf(own('watched'))
  const samples: number[] = []
  const underWay = new Map<string, Write>()
  const onEvent = (name: string): void => {
    const write = underWay.get(name)
    if (!write) return
    if (write.counts) samples.push(performance.now() - write.sentAt)
    if (--write.missing === 0) write.seen()
  }
  const { metadata } = JSON.parse(String(await ask(writing[0] as Connection, 'GET', base))) as { metadata: { resourceVersion: string } }
  const path = `${base}?watch=1&resourceVersion=${metadata.resourceVersion}`
  await Promise.all(Array.from({ length: watchers }, (_, i) => watching[i % watching.length]?.watch(path, onEvent)))
  const writes = Math.max(writesEachMin, Math.ceil(writesMin / writers))
  await Promise.all(
    writing.map(async (connection, writer) => {
      for (let i = -writesBefore; i < writes; i++) {
        const name = `cm-${watchers}-${writers}-${audience.round}-${writer}-${i + writesBefore}`
        const all = new Promise<void>((seen) => underWay.set(name, { counts: i >= 0, sentAt: performance.now(), missing: watchers, seen }))
        await Promise.all([ask(connection, 'POST', base, configMap(name)), all])
        underWay.delete(name)
      }
    }),
  )
  for (const connection of [...writing, ...watching]) connection.close()
  return samples
}
