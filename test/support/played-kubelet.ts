/** A fake kubelet. The test supplies its stream handlers, each of which receives one end of a stream pair. */
import { ownStreams } from '../../src/kernel/own-streams.js'
import type { Stream } from '../../src/kernel/stream.js'
import type { KubeletProtocol } from '../../src/node/kubelet/protocol.js'

type Streams = KubeletProtocol['streams']
export type Played = {
  [M in keyof Streams]?: (params: Streams[M]['params'], stream: Stream<Streams[M]['up'], Streams[M]['down']>) => Promise<void>
}

export const playKubelet = (streams: Played) => ownStreams({ role: 'kubelet', name: 'played', incarnation: 1 }, { streams })
