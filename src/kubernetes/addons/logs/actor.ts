/** The logs add-on: joins the collector, the store, search and export. */
import { sleep } from '../../../base/clock.js'
import { createLimiter } from '../../../base/limiter.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import type { Disk } from '../../../store/disk.js'
import { createClient } from '../../client/client.js'
import { createEventRecorder } from '../../client/events.js'
import { createActorTransport } from '../../client/transport-actor.js'
import { Collector } from './collector.js'
import type { LogsConfig } from './definition.js'
import { Exporter } from './exporter.js'
import { LogStore } from './log-store.js'
import type { ActorLine, LogsProtocol } from './protocol.js'
import { LogSearch } from './search.js'
import type { LogSink, SinkConfig } from './sink.js'

export interface LogsPorts {
  openDisk(directory: string): Promise<Disk>
  createSink(config: SinkConfig): LogSink
}

/** A page of the longest lines must fit into one message. */
const recordsPerPage = 50
/** How long a stop waits for the export. */
const lastFlushMs = 2_000

export const logsActor: Behaviour<LogsProtocol, LogsConfig, LogsPorts> = {
  role: 'addon',
  async init(context, config, ports) {
    context.activity.reportOnlyDeclared()
    const transport = createActorTransport(context)
    const client = createClient({ transport, clock: context.clock, userAgent: context.self.name })
    const events = createEventRecorder({ context, client, component: context.self.name })
    const store = await LogStore.open(await ports.openDisk(config.directory), config.maxBytes)
    const sink = config.sink && ports.createSink(config.sink)
    const exporter = config.sink && sink && new Exporter({ context, store, events, sink }, config.sink)
    await exporter?.resume()
    if (exporter) context.spawn('export', () => exporter.run())
    const collector = new Collector({ context, transport, store }, events)
    context.spawn('collect', () => collector.run(client))
    const search = new LogSearch(store)
    const inOrder = createLimiter(1)
    let searches = 0
    return {
      calls: {
        idle: () => searches === 0 && collector.isIdle && !exporter?.pending && !context.faults.any(),
        append: ({ session, lines }) => inOrder(() => appendActorLines(store, `actors/${session}`, lines)),
      },
      streams: {
        async search(query, stream) {
          let isClosed = false
          void stream.closed.then(() => (isClosed = true))
          searches++
          const { records, truncated } = await search.run(query, () => isClosed).finally(() => searches--)
          for (let at = 0; at < records.length; at += recordsPerPage)
            await stream.send({ records: records.slice(at, at + recordsPerPage), truncated })
          stream.end()
        },
      },
      inspect: () => ({ bytes: store.bytes, containers: collector.tails.size, replacedBy: collector.replacedBy }),
      async terminate() {
        if (exporter) await Promise.race([exporter.flush().catch(() => {}), sleep(context.clock, lastFlushMs)])
        // Closing waits for requests in flight, which end with the thread.
        sink?.close().catch(() => {})
        await store.close()
      },
    }
  },
}

async function appendActorLines(store: LogStore, stream: string, lines: readonly ActorLine[]): Promise<null> {
  if (!store.cursors.has(stream)) for (const other of store.cursors.keys()) if (other.startsWith('actors/')) store.cursors.delete(other)
  const stored = store.cursors.get(stream)?.[1] ?? -1
  for (const { sequence, at, actor, level, message } of lines)
    if (sequence > stored)
      await store.append({ stream, origin: { source: 'actor', actor, level }, lines: [[new Date(at).toISOString(), sequence, message]] })
  return null
}
